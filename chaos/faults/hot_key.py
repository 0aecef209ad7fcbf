"""Hot key: much of the load goes to one key."""

from typing import ClassVar

from splitbrain.actors.load import Load
from splitbrain.actors.settings import Share
from splitbrain.chaos.load_fault import LoadFault
from splitbrain.chaos.words import share_words
from splitbrain.cluster.fault_description import BuiltInWording


class HotKey(LoadFault, kw_only=True, frozen=True):
    """Send a `share` of the operations to the first key of the workload."""

    wording: ClassVar = BuiltInWording(begins="one key becomes hot: {detail}")

    share: Share

    def load(self) -> Load:
        return Load(hot_key="k1", hot_share=self.share)

    def detail(self) -> str:
        return f"{share_words(self.share)} of all operations on k1"
