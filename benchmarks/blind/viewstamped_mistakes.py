"""Mistakes in Viewstamped Replication."""

from splitbrain.actors.message import NodeId
from splitbrain.actors.node import Actor
from splitbrain.benchmarks.blind.viewstamped import DoViewChange, GetState, NewState, Prepare, StartView, Viewstamped


class LongestLogWins(Viewstamped):
    """The new primary takes the longest log, whichever view it is from."""

    def best_vote(self) -> DoViewChange:
        return max(self.votes.values(), key=lambda vote: len(vote.log))


class ClientTableOfExecuted(Viewstamped):
    """The client table is rebuilt from the executed requests, without the rest of the log."""

    def rebuild_client_table(self) -> None:
        self.serials = {process: reply.serial for process, reply in self.replies.items()}


class StartsViewAgain(Viewstamped):
    """A backup takes the log of a `StartView` of the view that it is already working in."""

    def on_start_view(self, _: NodeId, start: StartView) -> None:
        if start.view >= self.view:
            self.become_normal(start.view, 0, start.log)
            self.follow(len(self.log), start.commit)


class TruncatesBeforeTransfer(Viewstamped):
    """A replica that has missed a view change enters the view with its committed entries, and then asks for more."""

    def catch_up(self, primary: NodeId, view: int) -> None:
        self.become_normal(view, self.commit, ())
        self.node.send(primary, GetState(view, self.commit))


class TakesStateOfOldView(Viewstamped):
    """A backup appends the entries of a `NewState` without checking that it is from the current view."""

    def on_new_state(self, sender: NodeId, state: NewState) -> None:
        if state.view < self.view and self.is_normal and not self.is_leading:
            self.fill_gap(state)
        else:
            super().on_new_state(sender, state)


class PreparesBeforeSync(Viewstamped):
    """The primary sends an entry while it syncs it, as in Raft, although it stays primary after a restart."""

    def send_prepare(self, prepare: Prepare) -> None:
        for peer in self.others:
            self.node.send_unsaved(peer, prepare)


class SavesViewWhenNormal(Viewstamped):
    """A view is saved only once its view change is complete."""

    def save_view(self) -> None:
        pass


class NewStateReplacesSuffix(Viewstamped):
    """A `NewState` replaces the end of the log, even if the log has grown since the request."""

    def fill_gap(self, state: NewState) -> None:
        if state.after <= len(self.log):
            self.become_normal(state.view, state.after, state.entries)


MISTAKES: tuple[type[Actor], ...] = (
    LongestLogWins,
    ClientTableOfExecuted,
    StartsViewAgain,
    TruncatesBeforeTransfer,
    TakesStateOfOldView,
    PreparesBeforeSync,
    SavesViewWhenNormal,
    NewStateReplacesSuffix,
)
RELEASED_CPU_S: dict[str, float | None] = {
    "LongestLogWins": 4.5,
    "ClientTableOfExecuted": None,
    "StartsViewAgain": 19.5,
    "TruncatesBeforeTransfer": None,
    "TakesStateOfOldView": None,
    "PreparesBeforeSync": 3.3,
    "SavesViewWhenNormal": 11.0,
    "NewStateReplacesSuffix": 1.6,
}
