// Joins and lookups for the tests in test/system/tables.
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <string>
#include <tuple>

#include <mr/mr.hpp>

struct Customer {
  std::optional<int32_t> c_custkey;
  mr::View c_name;
  MR_COLUMNS(c_custkey, c_name)
};
struct Order {
  int64_t o_orderkey;
  std::optional<int64_t> o_custkey;
  MR_COLUMNS(o_orderkey, o_custkey)
};
struct Inner : mr::Join<&Customer::c_custkey, &Order::o_custkey> {
  void join(const Customer& c, const Order& o, Out& out) { out.kv(c.c_name, o.o_orderkey); }
};
struct Right : Inner {
  void right_only(const Order& o, Out& out) { out.kv("", o.o_orderkey); }
};
struct Full : Right {
  void left_only(const Customer& c, Out& out) { out.kv(c.c_name, ""); }
};
MR_JOB(Inner);
MR_JOB(Right);
MR_JOB(Full);

// Crashes at the order 13, and fails in its reduces while a file exists.
struct Fragile : Inner {
  mr::Param<bool> crashes{"crashes", "crash at the order 13", false};
  mr::Param<std::string> stop{"stop", "the file", ""};
  bool keep_right(const Order& o) const {
    if (*crashes && o.o_orderkey == 13) std::abort();
    return true;
  }
  void finish(Out&) const {
    if (::access(stop->c_str(), F_OK) == 0) throw mr::Fatal("stopped");
  }
};
MR_JOB(Fragile);

// Writes each customer with an order once, for which it needs all pairs of a key.
struct Buyers : mr::Join<&Customer::c_custkey, &Order::o_custkey> {
  std::optional<int32_t> last;
  void join(const Customer& c, const Order&, Out& out) {
    if (last != c.c_custkey) out.line(c.c_name);
    last = c.c_custkey;
  }
};
MR_JOB(Buyers);

struct Visit {
  mr::View place;
  mr::Date day;
  int64_t id;
  MR_COLUMNS(place, day, id)
};
struct Visits : mr::Join<mr::composite<&Visit::place, &Visit::day>,
                         mr::composite<&Visit::place, &Visit::day>> {
  void join(const Visit& l, const Visit& r, Out& out) { out.kv(l.id, r.id); }
  void left_only(const Visit& l, Out& out) { out.kv(l.id, ""); }
};
MR_JOB(Visits);

// For broadcast_test.py. Either table may be the small one.
struct Reading {
  std::optional<double> level;
  std::optional<mr::View> site;
  int64_t id;
  MR_COLUMNS(level, site, id)
};
struct Readings : mr::Join<mr::composite<&Reading::site, &Reading::level>,
                           mr::composite<&Reading::site, &Reading::level>> {
  mr::Param<int64_t> bad{"bad", "the id of a left row at which join() fails", -1};
  void join(const Reading& l, const Reading& r, Out& out) {
    if (l.id == *bad) throw mr::BadRecord("a bad reading");
    if (l.site == "slow") ::usleep(100'000);
    const bool is_reduce = !task().is_map && task().task_index < task().partition_count;
    out.kv(l, std::tuple(r, is_reduce));
  }
};
struct LeftReadings : Readings {
  bool keep_left(const Reading& l) {
    task().count(task().input_tag);
    return l.id % 7 != 0;
  }
  void left_only(const Reading& l, Out& out) { out.to("alone").kv(l, ""); }
};
struct RightReadings : Readings {
  void right_only(const Reading& r, Out& out) { out.kv("", r); }
};
struct NumberedReadings : Readings {
  int64_t pairs = 0;
  void join(const Reading&, const Reading&, Out& out) { out.line(++pairs); }
};
MR_JOB(Readings);
MR_JOB(LeftReadings);
MR_JOB(RightReadings);
MR_JOB(NumberedReadings);

// The tables of `mrsubmit gen tsv`, whose keys are text.
struct User {
  mr::View user, name;
  MR_COLUMNS(user, name)
};
struct Purchase {
  int64_t id;
  std::optional<mr::View> user;
  mr::View product;
  MR_COLUMNS(id, user, product)
};
struct Product {
  mr::View product, title;
  MR_COLUMNS(product, title)
};
struct Sale {
  mr::View name;
  int64_t id;
  std::optional<mr::View> title;
  MR_COLUMNS(name, id, title)
};
struct Sales : mr::Join<&User::user, &Purchase::user> {
  using Output = mr::Rows<Sale>;
  mr::Lookup<&Product::product> products{"products", "the catalogue"};
  void join(const User& user, const Purchase& purchase, Out& out) {
    const Product* const product = products.find(purchase.product);
    out.row(Sale{user.name, purchase.id, product ? std::optional(product->title) : std::nullopt});
  }
};
MR_JOB(Sales);

// Can delete its side file after the first use, so that no later task could load it.
struct Titles : mr::MapOnly {
  mr::Lookup<&Product::product> products{"products", "the catalogue"};
  mr::Param<bool> deletes{"deletes", "delete the side file", false};
  void map(View line, Out& out) {
    if (const Product* const product = products.find(line)) out.line(product->title);
    if (*deletes) std::remove(task().side("products").c_str());
  }
};
MR_JOB(Titles);

// A line is a number from 0, and each has its own task. Task 0 loads the table and deletes its
// file. Only then do the others use it. Each writes a title, and the rights and the inode of the
// memory with its row. All run at once, so each has its own process.
struct Sharers : mr::MapOnly {
  mr::Lookup<&Product::product> products{"products", "the catalogue"};
  mr::Param<int> tasks{"tasks", "the number of lines"};
  void map(View line, Out& out) {
    const std::string marks = std::string(task().job_dir) + "/loaded-";
    if (line != "0") Await(marks + "0");
    const Product* const product = products.find("tea");
    if (line == "0") std::remove(task().side("products").c_str());
    out.line(product->title, ' ', MappingOf(product));
    std::ofstream(marks + std::string(line)) << '\n';
    for (int i = 0; i < *tasks; ++i) Await(marks + std::to_string(i));
  }
  static void Await(const std::string& path) {
    while (::access(path.c_str(), F_OK) != 0) ::usleep(2000);
  }
  static std::string MappingOf(const void* address) {
    const auto wanted = reinterpret_cast<uintptr_t>(address);
    std::ifstream maps("/proc/self/maps");
    for (std::string text; std::getline(maps, text);) {
      const auto words = mr::fields(text, ' ');
      const auto range = mr::fields(words[0], '-');
      if (std::stoull(std::string(range[0]), nullptr, 16) <= wanted &&
          wanted < std::stoull(std::string(range[1]), nullptr, 16))
        return std::string(words[1]) + " " + std::string(words[4]);
    }
    return "unmapped";
  }
};
MR_JOB(Sharers);
