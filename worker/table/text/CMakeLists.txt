# Text.
