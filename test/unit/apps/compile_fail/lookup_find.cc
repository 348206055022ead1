// expect: mr::Lookup::find() takes one argument for each column of the key
#include <mr/mr.hpp>
struct User {
  int id;
  MR_COLUMNS(id)
};
struct Known : mr::MapOnly {
  mr::Lookup<&User::id> users{"users", "who is known"};
  void map(View line, Out& out) { out.line(users.find(line) != nullptr); }
};
MR_JOB(Known);
