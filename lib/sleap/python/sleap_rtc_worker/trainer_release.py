"""Identifies the installed release of sleap-nn."""

import functools


@functools.cache
def is_from_archive() -> bool:
    from importlib import metadata

    origins = (one.read_text("direct_url.json") for one in metadata.distributions(name="sleap-nn"))
    return all(origin is None or "archive_info" in origin for origin in origins)


def is_release_among(versions: tuple[str, ...]) -> bool:
    """An installation from git or from a folder may differ from the release that it names."""
    import sleap_nn

    return getattr(sleap_nn, "__version__", None) in versions and is_from_archive()
