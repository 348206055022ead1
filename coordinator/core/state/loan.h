// Part of a list as it was when the list was copied. The copy takes it when it needs it, perhaps on
// another thread; the original gives it before it changes. So copying a list costs little, and
// references into the original remain valid.
#pragma once

#include <utility>
#include <vector>

#include "common/base/mutex.h"

namespace mr::coordinator {

template <class T>
class Loan {
 public:
  explicit Loan(const std::vector<T>& original) : original_(&original) {}

  // For the original, before its elements change or end. Not `is_wanted`: the copy has ended.
  void Give(bool is_wanted) {
    const MutexLock lock(mutex_);
    if (original_ != nullptr && is_wanted) copy_ = *original_;
    original_ = nullptr;
  }
  // For the copy, once.
  std::vector<T> Take() {
    const MutexLock lock(mutex_);
    if (original_ != nullptr) copy_ = *std::exchange(original_, nullptr);
    return std::move(copy_);
  }

 private:
  Mutex mutex_;
  const std::vector<T>* original_ MR_GUARDED_BY(mutex_);  // null: given, or taken
  std::vector<T> copy_ MR_GUARDED_BY(mutex_);
};

}  // namespace mr::coordinator
