"""Renames the skeletons, body parts and tracks whose names an NWB file cannot hold.

Each becomes the name of an HDF5 group or link, which must be valid and unique within its parent.
"""

import itertools
import re
from collections.abc import Callable, Sequence
from typing import Any

INVALID_IN_NWB = re.compile(r"[/:\x00]|^\.?$")
# The attributes of every group, and the members that ndx-pose keeps beside the body parts.
RESERVED_IN_NWB = re.compile(
    r"namespace|neurodata_type|object_id|description|original_videos|labeled_videos|scorer"
    r"|source_software|device"
)
# The other links of ndx-pose. Only the link to a skeleton collides with them.
LINKS_IN_NWB = re.compile(r"source_video|labeled_video|camera_\d+")


def is_reserved(name: str) -> bool:
    return RESERVED_IN_NWB.fullmatch(name) is not None


def is_taken_link(skeleton: Any, name: str) -> bool:
    """The link to a skeleton lies beside its body parts."""
    is_link = LINKS_IN_NWB.fullmatch(name) is not None
    return is_link or is_reserved(name) or name in skeleton.node_names


def rename_unfit(items: Sequence[Any], is_taken: Callable[[Any, str], bool]) -> list[str]:
    """Renames the items whose names are invalid or taken. Returns a phrase for each."""
    names, changes = {item.name for item in items}, []
    for item in items:
        if not INVALID_IN_NWB.search(item.name) and not is_taken(item, item.name):
            continue
        stem = INVALID_IN_NWB.sub("_", item.name)
        numbered = (f"{stem}_{number}" for number in itertools.count(2))
        name = next(
            name
            for name in itertools.chain([stem], numbered)
            if name not in names and not is_taken(item, name)
        )
        changes.append(f"{item.name!r} to {name!r}")
        item.name = name
        names.add(name)
    return changes


def fit_names_to_nwb(labels: Any) -> list[str]:
    """Returns a phrase for each changed name. A name that NWB can hold is never changed."""
    changes = []
    for track in labels.tracks:
        track.name = str(track.name)
    for skeleton in labels.skeletons:
        skeleton.name = skeleton.name or "animal"
        changes += rename_unfit(skeleton.nodes, lambda _, name: is_reserved(name))
        skeleton.rebuild_cache()
    # sleap-io finds a skeleton by its name.
    firsts = {skeleton.name: skeleton for skeleton in reversed(labels.skeletons)}
    changes += rename_unfit(
        labels.skeletons,
        lambda one, name: is_taken_link(one, name) or firsts.get(name, one) is not one,
    )
    return changes + rename_unfit(labels.tracks, lambda _track, _name: False)
