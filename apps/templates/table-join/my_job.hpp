#pragma once

#include <mr/mr.hpp>

// The columns to read from Parquet, JSON lines or CSV.
struct UserRow {
  int64_t id;
  mr::View name;
  MR_COLUMNS(id, name)
};
struct OrderRow {
  std::optional<int64_t> user;  // null matches no user
  int64_t product, cents;
  MR_COLUMNS(user, product, cents)
};
struct ProductRow {
  int64_t id;
  mr::View title;
  MR_COLUMNS(id, title)
};

// Joins users (-I left=…) with their orders (-I right=…): name TAB product TAB cents.
// The left rows of a key are held in memory, so the side with many rows per key is the right one.
struct MyJob : mr::Join<&UserRow::id, &OrderRow::user> {
  // A small table (-f products=…), which tasks hold in memory.
  mr::Lookup<&ProductRow::id> products{"products", "the catalogue"};
  mr::Counter orphans{"orders", "without_user"};

  // Called for each pair of rows with equal keys.
  void join(const UserRow& user, const OrderRow& order, Out& out) {
    if (const ProductRow* product = products.find(order.product))
      out.line(user.name, '\t', product->title, '\t', order.cents);
  }
  // Called for each order without a user. left_only() would get the users without an order.
  void right_only(const OrderRow&, Out&) { ++orphans; }
};
