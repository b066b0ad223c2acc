"""Corrects faults of sleap-nn, sleap-io and Lightning."""
