// TPC-H query 6: what the discounts of about 6 % on small quantities have cost in 1994.
#include <mr/mr.hpp>
using Number = mr::Decimal<15, 2>;
using Revenue = mr::Decimal<38, 4>;

struct Item {
  Number l_quantity, l_extendedprice, l_discount;
  mr::Date l_shipdate;
  MR_COLUMNS(l_quantity, l_extendedprice, l_discount, l_shipdate)
};
struct Result {
  Revenue revenue;
  MR_COLUMNS(revenue)
};

const mr::Date kBegin(1994, 1, 1), kEnd(1995, 1, 1);
const Number kLowest("0.05"), kHighest("0.07"), kQuantity(24);

struct Q6 : mr::Job<mr::None, Revenue> {
  using Input = mr::Rows<Item>;
  using Output = mr::Rows<Result>;
  void map(const Item& item, Emit& emit) {
    if (item.l_shipdate < kBegin || item.l_shipdate >= kEnd) return;
    if (item.l_discount < kLowest || item.l_discount > kHighest || item.l_quantity >= kQuantity)
      return;
    emit({}, item.l_extendedprice * item.l_discount);
  }
  using Reduce = mr::Sum;
};
MR_JOB(Q6);
