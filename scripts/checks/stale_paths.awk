# Reports the paths in the tables of scripts/check-tidy that match no file. The first input lists the
# files of the tree. Each line of the second has the name of a table and a regular expression.

function matches_a_file(pattern,    i) {
  for (i = 1; i <= file_count; i++) if (files[i] ~ pattern) return 1
  return 0
}

# Returns the position of the first character of `wanted` in `pattern`, from position `from`, that is
# not escaped, in brackets or in a nested group. Returns the position after the end if there is none.
function find(pattern, from, wanted,    i, c, depth) {
  for (i = from; i <= length(pattern); i++) {
    c = substr(pattern, i, 1)
    if (depth == 0 && c == wanted) return i
    if (c == "\\") i++
    else if (c == "[") i += 1 + index(substr(pattern, i + 2), "]")
    else if (c == "(") depth++
    else if (c == ")") depth--
  }
  return length(pattern) + 1
}

# Tries each alternative of `choices` between `before` and `after`, and then the alternatives of its
# groups. An optional group is tried as a required one.
function check(table, before, choices, after,    start, stop, choice, left, right, rest) {
  for (start = 1; start <= length(choices); start = stop + 1) {
    stop = find(choices, start, "|")
    choice = substr(choices, start, stop - start)
    if (!matches_a_file(before choice after)) {
      print "scripts/checks/tables.sh:1: [stale] " table ": no file matches " before choice after
      continue
    }
    for (left = find(choice, 1, "("); left <= length(choice); left = find(choice, right + 1, "(")) {
      right = find(choice, left + 1, ")")
      rest = substr(choice, right + 1)
      sub(/^[?*]/, "", rest)
      check(table, before substr(choice, 1, left - 1), substr(choice, left + 1, right - left - 1), rest after)
    }
  }
}

FILENAME == ARGV[1] { files[++file_count] = $0; next }
{ check($1, "", $2, "") }
