// expect: Sales: the functions of an outer join must be public and
#include <mr/mr.hpp>
struct User {
  int id;
  MR_COLUMNS(id)
};
struct Order {
  int user;
  mr::View shop;
  MR_COLUMNS(user, shop)
};
struct Sales : mr::Join<&User::id, &Order::user> {
  void join(const User&, const Order&, Out&) {}
  void left_only(const Order&, Out&) {}
};
MR_JOB(Sales);
