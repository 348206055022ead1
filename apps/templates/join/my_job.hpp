#pragma once

#include <mr/mr.hpp>

enum class Table : uint8_t { kUsers, kOrders };

// Joins users with their orders: name TAB cents spent.
//
// Both tables are keyed by user. The second part of the key only sorts: in each group, the user's
// name comes before the orders. For Parquet, JSON lines, or CSV with a header row, the template
// table-join is simpler.
struct MyJob : mr::Job<std::tuple<mr::View, Table>, mr::View, mr::First<1>> {
  mr::Counter orphans{"orders", "without_user"};

  void map(View line, Emit& emit) {
    const auto field = mr::fields(line, '\t');
    if (field.size() < 3) throw mr::BadRecord("expected at least 3 columns");
    if (task().input_tag == "users") {  // user, name, …
      emit({field[0], Table::kUsers}, field[1]);
    } else {  // order, user, cents, …
      emit({field[1], Table::kOrders}, field[2]);
    }
  }

  void reduce(View, Values& values, Out& out) {
    std::string name;
    int64_t cents = 0;
    for (View value : values) {
      if (std::get<1>(values.key()) == Table::kUsers) {
        name = value;
      } else {
        cents += mr::to<int64_t>(value);
      }
    }
    if (name.empty()) {
      ++orphans;
    } else {
      out.kv(name, cents);
    }
  }
};
