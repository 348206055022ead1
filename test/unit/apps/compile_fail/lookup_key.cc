// expect: mr::Lookup<&T::key>: a key is a number
#include <mr/mr.hpp>
struct User {
  std::vector<int> ids;
  MR_COLUMNS(ids)
};
struct Known : mr::MapOnly {
  mr::Lookup<&User::ids> users{"users", "who is known"};
  void map(View, Out&) {}
};
MR_JOB(Known);
