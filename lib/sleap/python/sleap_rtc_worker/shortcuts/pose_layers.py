"""Recognizes the models that predict nothing but poses."""

from typing import Any

WHOLE_FRAME_LAYERS = (
    "SingleInstanceLayer",
    "CentroidLayer",
    "BottomUpLayer",
    "BottomUpMultiClassLayer",
)
TOP_DOWN_LAYERS = ("TopDownLayer", "TopDownMultiClassLayer")


def is_pose_layer(layer: Any) -> bool:
    """Tiled and exported models prepare their pictures otherwise, and half a pair reads the labels."""
    if type(layer).__name__ in TOP_DOWN_LAYERS:
        is_usual = layer.bbox_crop is None and not layer.centered_instance_layer.use_gt_peaks
        return is_usual and is_pose_layer(layer.centroid_layer)
    return type(layer).__name__ in WHOLE_FRAME_LAYERS and not getattr(
        layer, "use_gt_centroids", False
    )


def fitted_pixels(layer: Any) -> int:
    """Returns the size to which a pose layer fits each frame, which may enlarge it, or else 0."""
    config = getattr(layer, "centroid_layer", layer).preprocess_config
    return int((config.max_height or 0) * (config.max_width or 0))


def has_only_poses(predictor: Any) -> bool:
    """Masks, boxes, centroids and identities are saved in tables that refer to all frames at once."""
    layer = getattr(predictor.layer, "inner", predictor.layer)
    return (
        type(layer).__name__.removeprefix("Exported") in (*WHOLE_FRAME_LAYERS, *TOP_DOWN_LAYERS)
        and getattr(layer, "bbox_crop", None) is None
        and getattr(layer, "class_output", "track") == "track"
        and predictor.emit_centroid == "instance"
    )
