// expect: each key is a member of a struct with MR_COLUMNS
#include <mr/mr.hpp>
struct User {
  int id;
};
struct Order {
  int user;
  mr::View shop;
  MR_COLUMNS(user, shop)
};
struct Sales : mr::Join<&User::id, &Order::user> {
  void join(const User&, const Order&, Out&) {}
};
MR_JOB(Sales);
