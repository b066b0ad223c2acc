"""Predicts with sleap-nn as a library: frames, batches, records, the tracker and the saved file."""
