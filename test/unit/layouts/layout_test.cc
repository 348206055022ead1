// The check itself: which changes of a C++ type it reports.
#include "test/unit/layouts/layout.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "test/unit/layouts/wire_layout.h"

namespace mr::test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

enum class Colour : uint8_t { kRed = 0, kGreen = 1 };
enum class Swapped : uint8_t { kGreen = 0, kRed = 1 };

template <class Id, class Paint>
struct Sample {
  Id id{};
  Paint paint{};
  MR_FIELDS(Sample, id, paint)
};
template <class Inner>
struct Outer {
  std::vector<Inner> items;
  MR_FIELDS(Outer, items)
};

struct Original {
  uint64_t begin = 0;
  uint64_t end = 0;
  MR_FIELDS(Original, begin, end)
};
struct Renamed {
  uint64_t first = 0;
  uint64_t end = 0;
  MR_FIELDS(Renamed, first, end)
};
struct Reordered {
  uint64_t end = 0;
  uint64_t begin = 0;
  MR_FIELDS(Reordered, end, begin)
};
struct Extended {
  uint64_t begin = 0;
  uint64_t end = 0;
  bool more = false;
  MR_FIELDS(Extended, begin, end, more)
};

// The earlier layout passes through its text, as that of a release does.
template <class Before, class Now>
std::vector<std::string> Changes(Additions additions) {
  WireLayout before;
  WireLayout now;
  before.AddRoots<Outer<Before>>();
  now.AddRoots<Outer<Now>>();
  return LayoutChanges(ParseLayout(FormatLayout(before.layout())), now.layout(), additions);
}

TEST(LayoutChanges, NewNames_AreNoChange) {
  EXPECT_THAT((Changes<Original, Renamed>(Additions::kForbidden)), IsEmpty());
}

TEST(LayoutChanges, FieldAtTheEnd_NeedsANewMinorVersion) {
  EXPECT_THAT((Changes<Original, Extended>(Additions::kForbidden)),
              ElementsAre("Extended.more was added"));
  EXPECT_THAT((Changes<Original, Extended>(Additions::kAllowed)), IsEmpty());
}

TEST(LayoutChanges, AnythingElse_NeedsANewLayoutNumber) {
  constexpr Additions kAllowed = Additions::kAllowed;
  EXPECT_THAT((Changes<Extended, Original>(kAllowed)), ElementsAre("Original.more was removed"));
  EXPECT_THAT((Changes<Original, Reordered>(kAllowed)),
              Contains("Reordered.begin is no longer number 0"));
  EXPECT_THAT((Changes<Sample<uint64_t, Colour>, Sample<JobId, Colour>>(kAllowed)),
              ElementsAre("Sample.id was u64, and is ( u64 u64 )"));
  EXPECT_THAT((Changes<Sample<JobId, Colour>, Sample<JobId, Swapped>>(kAllowed)),
              Contains(HasSubstr("Swapped.kRed is no longer number 0")));
}

}  // namespace
}  // namespace mr::test
