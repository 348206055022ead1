// Jobs that read the same sales in different ways, for data_checks_test.py.
#include <mr/mr.hpp>
#include <optional>

struct Sale {
  mr::View city;
  std::optional<double> amount;
  MR_COLUMNS(city, amount)
};

struct Typed : mr::Job<mr::View, double> {
  using Input = mr::Rows<Sale>;
  void map(const Sale& sale, Emit& emit) { emit("sum", sale.amount.value_or(0)); }
  using Reduce = mr::Sum;
};
MR_JOB(Typed);

struct Fields : mr::Job<mr::View, double> {
  using Input = mr::CsvHead;
  void map(const mr::CsvRow& row, Emit& emit) { emit("sum", mr::to<double>(row["amount"])); }
  using Reduce = mr::Sum;
};
MR_JOB(Fields);

struct Town {
  mr::View city;
  MR_COLUMNS(city)
};

struct Joined : mr::Join<&Town::city, &Sale::city> {
  void join(const Town& town, const Sale& /*sale*/, Out& out) { out.line(town.city); }
};
MR_JOB(Joined);

struct LookedUp : mr::MapOnly {
  using Input = mr::Rows<Town>;
  mr::Lookup<&Sale::city> sales{"sales", "one sale for each city"};
  void map(const Town& town, Out& out) {
    if (sales.find(town.city) != nullptr) out.line(town.city);
  }
};
MR_JOB(LookedUp);
