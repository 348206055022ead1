"""Submits jobs and reads their results, or runs them in this process. Tasks never import it."""
