"""The code that runs in a task. It imports only _api."""
