// Tests mrtask's operator new, which this program links.
#include <gtest/gtest.h>

#include <cstdint>
#include <cstring>
#include <new>
#include <thread>

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)

namespace {

uintptr_t AddressOf(void* block) { return reinterpret_cast<uintptr_t>(block); }

// malloc would return the most recently freed block, and has one size class for 39 and 40 bytes.
TEST(OperatorNew, KeepsTheFirstFreedBlockForItsExactSize) {
  void* const first = operator new(40);
  void* const second = operator new(40);
  const uintptr_t kept = AddressOf(first);
  operator delete(first, 40);
  operator delete(second, 40);
  void* const smaller = operator new(39);
  void* const same = operator new(40);
  void* const next = operator new(40);
  EXPECT_NE(AddressOf(smaller), kept);
  EXPECT_EQ(AddressOf(same), kept);
  EXPECT_NE(AddressOf(next), kept);
  for (void* const block : {smaller, same, next}) operator delete(block);
}

TEST(OperatorNew, OtherThreads_GetNoKeptBlock) {
  void* const block = operator new(333);
  const uintptr_t kept = AddressOf(block);
  operator delete(block, 333);
  std::thread([kept] {
    void* const own = operator new(333);
    EXPECT_NE(AddressOf(own), kept);
    operator delete(own, 333);
  }).join();
}

TEST(OperatorNew, EverySize_GivesDistinctBlocks) {
  for (size_t size = 0; size < 600; ++size) {
    for (int round = 0; round < 2; ++round) {
      void* const first = std::memset(operator new(size), 1, size);
      void* const second = std::memset(operator new(size), 2, size);
      ASSERT_NE(first, second) << size;
      operator delete(first, size);
      operator delete(second, size);
    }
  }
}

TEST(OperatorNew, TooMuch_Throws) {
  const volatile size_t size = PTRDIFF_MAX;
  EXPECT_THROW(operator delete(operator new(size)), std::bad_alloc);
}

TEST(OperatorNewDeathTest, DoubleFree_EndsTheProcess) {
  const auto free_twice = [] {
    void* const volatile block = operator new(48);
    operator delete(block, 48);
    operator delete(block, 48);  // NOLINT(clang-analyzer-cplusplus.NewDelete)
  };
  EXPECT_DEATH(free_twice(), "double free");
}

}  // namespace

#endif
