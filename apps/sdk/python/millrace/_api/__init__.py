"""The API for job authors, and the encoding of keys and values. It imports no other layer."""
