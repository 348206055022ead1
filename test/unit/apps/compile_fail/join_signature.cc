// expect: Sales: an mr::Join<&L::key, &R::key> needs a public `void join(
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
  void join(const Order&, const User&, Out&) {}
};
MR_JOB(Sales);
