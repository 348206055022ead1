// What the SDK of plugin ABI 1.3 has added: aggregates, rows of any columns, filters that set
// columns, local times, groups in any order, and joins that find their hot keys.
// Each line "run: JOB ARGUMENT…" is a run whose rows are compared, in any order.
#include <unistd.h>

#include <cstdlib>
#include <mr/any_rows.hpp>
#include <mr/mr.hpp>
using mr::View;
using std::optional;

struct Visit {
  View host;
  int64_t bytes;
  optional<double> millis;
  optional<View> lang;
  MR_COLUMNS(host, bytes, millis, lang)
};

// run: Traffic in/visits -r 2
// run: Traffic in/visits -r 2 --output-format jsonl --where 'bytes>=20' --where lang=en,fr
struct Traffic
    : mr::Job<View, std::tuple<int64_t, int64_t, optional<double>, int64_t, optional<View>>> {
  using Input = mr::Rows<Visit>;
  void map(const Visit& v, Emit& emit) {
    emit(v.host, {v.bytes, v.bytes, v.millis, v.bytes, v.lang});
  }
  using Reduce = mr::Aggregates<mr::Count, mr::Sum, mr::Min, mr::Max, mr::Mean, mr::CountValues>;
};
MR_JOB(Traffic);

// run: Distinct in/visits -r 1
// run: Distinct in/tables/orders.parquet -r 1 --where 'product>7'
// run: Distinct in/tables/orders.csv -r 1 --output-format csv
struct Distinct : mr::Job<View, mr::None> {
  using Input = mr::AnyRows;
  using Output = mr::AnyRows;
  mr::AnyRowWriter writer;
  void map(const mr::AnyRow& row, Emit& emit) { emit(row.bytes()); }
  void reduce(View row, Values&, Out& out) { writer.write(row, out); }
  void finish(Out& out) { writer.finish(out); }
};
MR_JOB(Distinct);

struct Size {
  double kilobytes;
  optional<View> mark;
  MR_COLUMNS(kilobytes, mark)
};

// run: Measure in/visits -P mark=host
// run: Measure in/visits/lang=en --layout dataset
struct Measure : mr::Filter<Visit, Size> {
  mr::ColumnParam mark{"mark", "the column that marks large visits", "size"};
  bool keep(const Visit& visit) {
    set(&Size::kilobytes, static_cast<double>(visit.bytes) / 1000);
    if (visit.bytes > 20) set(&Size::mark, View("large"));
    return visit.bytes > 5;
  }
};
MR_JOB(Measure);

struct Payment {
  View zip;
  mr::Date day;
  optional<mr::Decimal<9, 2>> amount;
  MR_COLUMNS(zip, day, amount)
};

// run: Payments in/payments/de.csv --csv-null NA --decimal-comma --date-format %d.%m.%Y
struct Payments : mr::MapOnly {
  struct Booking {
    View zip;
    mr::Date day;
    mr::LocalTimestamp midnight;
    mr::Decimal<9, 2> amount;
    optional<bool> is_open;
    MR_COLUMNS(zip, day, midnight, amount, is_open)
  };
  using Input = mr::Rows<Payment>;
  using Output = mr::Rows<Booking>;
  void map(const Payment& p, Out& out) {
    out.row({p.zip, p.day, mr::LocalTimestamp(p.day), p.amount.value_or(0), {}});
  }
};
MR_JOB(Payments);

// run: Languages in/tables/pages.jsonl
struct Languages : mr::MapOnly {
  struct Page {
    View lang;
    MR_COLUMNS(lang)
    static constexpr const char* kColumnNames[] = {"site.lang"};
  };
  using Input = mr::Rows<Page>;
  void map(const Page& page, Out& out) { out.line(page.lang); }
};
MR_JOB(Languages);

// run: Files in/stop.txt in/stanzas.txt --input-format files
struct Files : mr::MapOnly {
  struct File {
    View path;
    mr::Binary content;
    MR_COLUMNS(path, content)
  };
  using Input = mr::Rows<File>;
  void map(const File& file, Out& out) { out.kv(file.path, file.content); }
};
MR_JOB(Files);

struct Owner {
  View host, name;
  MR_COLUMNS(host, name)
};

// run: Owned -I left=in/owners.csv -I right=in/visits -f owners=in/owners.csv -P find_hot=on -r 3
struct Owned : mr::Join<&Owner::host, &Visit::host> {
  mr::Lookup<&Owner::host> owners{"owners", "the left side again"};
  void join(const Owner& owner, const Visit& visit, Out& out) const {
    out.line(owner.name, ' ', visit.bytes, ' ', owners.find(visit.host)->name);
  }
  void left_only(const Owner& owner, Out& out) const { out.line(owner.name); }
};
MR_JOB(Owned);

// ---- jobs that are interrupted

struct Lines : mr::MapOnly {
  void map(View line, Out& out) { out.line(line); }
};
MR_JOB(Lines);

// Writes each line with the build that has mapped it, so the output shows which maps ran again.
// A line WAIT holds its task back for the later build. With a line FAIL, a reduce fails.
// run: Stamped in/stop.txt -P upgraded=/ -r 2
struct Stamped : mr::Job<View, View> {
  static constexpr bool kAnyOrder = true;  // so its maps write packs
  mr::Param<std::string> upgraded{"upgraded", "a file that only the later build sees"};
  mr::Param<std::string> gate{"gate", "the failing reduce waits until this file exists", "/"};

  void map(View line, Emit& emit) {
    if (line == "WAIT") await(*upgraded);
    emit(line, exists(*upgraded) ? "later build" : "release");
  }
  void reduce(View line, Values& values, Out& out) {
    if (line == "FAIL") {
      await(*gate);
      throw mr::BadRecord("poisoned");
    }
    while (!values.done()) {
      for (View build : values) out.kv(line, build);
    }
  }

 private:
  static bool exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }
  void await(const std::string& path) {
    while (!exists(path)) {
      task().status("waiting");
      ::usleep(20'000);
    }
  }
};
MR_JOB(Stamped);

// Writes what a task learns of its GPUs.
struct Devices : mr::MapOnly {
  void map(View, Out&) {}
  void finish(Out& out) {
    for (const char* name : {"CUDA_VISIBLE_DEVICES", "MR_GPUS"}) {
      const char* value = std::getenv(name);
      out.kv(View(name), View(value == nullptr ? "unset" : value));
    }
  }
};
MR_JOB(Devices);
