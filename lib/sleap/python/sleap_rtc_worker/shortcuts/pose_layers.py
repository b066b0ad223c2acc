"""Recognizes the models that predict nothing but poses, and from nothing but the picture."""

from typing import Any

WHOLE_FRAME_LAYERS = (
    "SingleInstanceLayer",
    "CentroidLayer",
    "BottomUpLayer",
    "BottomUpMultiClassLayer",
)
TOP_DOWN_LAYERS = ("TopDownLayer", "TopDownMultiClassLayer")


def is_pose_layer(layer: Any) -> bool:
    """Tiled and exported models have other layers, and one half of a pair reads the labels."""
    if type(layer).__name__ in TOP_DOWN_LAYERS:
        is_usual = layer.bbox_crop is None and not layer.centered_instance_layer.use_gt_peaks
        return is_usual and is_pose_layer(layer.centroid_layer)
    return type(layer).__name__ in WHOLE_FRAME_LAYERS and not getattr(
        layer, "use_gt_centroids", False
    )
