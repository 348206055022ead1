// expect: both keys must have as many columns, of the same kinds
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
struct Sales : mr::Join<&User::id, &Order::shop> {
  void join(const User&, const Order&, Out&) {}
};
MR_JOB(Sales);
