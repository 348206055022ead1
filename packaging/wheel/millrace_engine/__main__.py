"""`python -m millrace_engine` prints the prefix, for compilers and CMake."""

from millrace_engine import PREFIX

print(PREFIX)
