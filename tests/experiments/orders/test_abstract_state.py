"""Which states of servers are alike."""

from types import SimpleNamespace as Server

from splitbrain.experiments.tools.search.orders.abstract_state import abstract_state


def test_numbers_count_by_their_rank_and_servers_in_any_order():
    def state(*terms):
        return abstract_state(Server(term=term) for term in terms)

    assert state(1, 1, 2) == state(9, 7, 7) != state(1, 2, 2)


def test_an_attribute_of_one_server_counts_by_its_magnitude():
    def state(orders):
        return abstract_state([Server(), Server(), Server(orders=[0] * orders)])

    assert len({state(orders) for orders in range(100)}) == 5
