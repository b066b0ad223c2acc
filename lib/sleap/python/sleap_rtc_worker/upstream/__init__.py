"""The boundary with other packages: what we patch and use, and in which versions."""
