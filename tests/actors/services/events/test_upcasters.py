"""Old events in their present form."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from splitbrain.actors.request_formats import CENTS
from splitbrain.actors.services.events.accounts import FORMS, balance, moved
from splitbrain.actors.services.events.streams import Streams
from splitbrain.actors.services.events.upcasters import Upcasters


@given(st.integers(1, FORMS.latest), st.integers(-50, 50).filter(bool))
def test_a_movement_is_the_same_whichever_code_has_written_it(form: int, amount: int) -> None:
    assert balance(7, *FORMS.upcast(form, *moved(form, amount))) == 7 + amount * CENTS


def test_a_kind_that_no_step_names_stays_as_it_is() -> None:
    assert FORMS.upcast(1, "opened", "by a clerk") == ("opened", "by a clerk")


@pytest.mark.parametrize("form", [-1, FORMS.latest + 1])
def test_nobody_writes_what_he_could_not_read(form: int) -> None:
    with pytest.raises(ValueError, match="the forms 1 to 3"):
        Streams(None, "events", FORMS, writes=form)


def test_an_event_from_newer_code_is_refused_with_the_remedy() -> None:
    with pytest.raises(LookupError, match="upgrade it before its writers"):
        Upcasters().upcast(2, "moved", 1)
