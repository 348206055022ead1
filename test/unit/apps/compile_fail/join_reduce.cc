// expect: Sales: an mr::Join has no map(), reduce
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
  using Reduce = mr::Sum;
};
MR_JOB(Sales);
