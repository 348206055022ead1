// SPDX-License-Identifier: Apache-2.0
// A plugin that includes this file may have any licence.

// Describes a job struct to the engine, in the C table of mr_abi.h.
#pragma once

#include <mr/adapter.hpp>

namespace mr::detail {

// Appends to an array in `arena`, which grows whenever its length is 0 or a power of 2.
template <class T>
void AppendItem(Arena& arena, const T*& items, std::uint32_t& count, const T& item) {
  constexpr std::size_t kBytes = sizeof(T);  // NOLINT(bugprone-sizeof-expression): also pointers
  if ((count & (count - 1)) == 0) {
    void* const grown = arena.take((2 * std::size_t{count} + 1) * kBytes);
    if (count > 0) std::memcpy(grown, items, count * kBytes);
    items = static_cast<const T*>(grown);
  }
  const_cast<T*>(items)[count++] = item;
}

// The table of one job, and the memory that its pointers refer to.
class JobTable {
 public:
  const mr_job_def& def() const { return def_; }

 protected:
  [[gnu::cold]] explicit JobTable(const char* name) {
    while (const char* const scope_end = std::strstr(name, "::")) name = scope_end + 2;
    def_.size = sizeof def_;
    def_.name = Keep(name);
    def_.help = def_.key_type = def_.value_type = "";
  }

  const char* Keep(View text) { return CopyTo(arena_, text).data(); }

  [[gnu::cold]] void AddParam(const char* name, const char* type, const char* default_text,
                              const char* help) {
    AppendItem(arena_, def_.params, def_.param_count,
               {sizeof(mr_param_def), name, type, default_text, help});
  }
  [[gnu::cold]] void AddTable(std::uint32_t flags, const char* name, const ArrowSchema* columns) {
    AppendItem(arena_, def_.tagged_schemas, def_.tagged_schema_count,
               {sizeof(mr_tagged_schema), flags, name, columns});
  }
  [[gnu::cold, gnu::noinline]] void AddMembers(const Scope& scope) {
    scope.params.Each([this](const ParamBase& param) {
      AddParam(Keep(param.name), Keep(param.type),
               param.default_text ? Keep(*param.default_text) : nullptr, Keep(param.help));
    });
    scope.side_files.Each([this](const SideFile& file) {
      const char* const name = Keep(file.name);
      AppendItem(arena_, def_.side_files, def_.side_file_count,
                 {sizeof(mr_side_file_def), file.required ? 0 : MR_SIDE_FILE_OPTIONAL, name,
                  Keep(file.help)});
      if (file.columns != nullptr) AddTable(MR_TAGGED_SIDE_FILE, name, file.columns);
    });
  }
  Scope DescribingScope() {
    const auto describe = [](void* self, const Scope& scope) {
      static_cast<JobTable*>(self)->AddMembers(scope);
    };
    return {.describe = describe, .table = this};
  }
  bool HasParam(View name) const {
    for (std::uint32_t i = 0; i < def_.param_count; ++i) {
      if (def_.params[i].name == name) return true;
    }
    return false;
  }

  mr_job_def def_{};

 private:
  Arena arena_;
};

// Whether R is a reducer of the job's author that takes a Task. Only TaskParams can be made of {}.
template <class R, class T>
concept ReducerTakesTask =
    (GeneralReduce<R, T> && !requires(const typename T::Group& g, typename T::Values& v, Out& o) {
      R::template reduce<T>(g, v, o, {});
    }) || (Combines<R, T> && !requires(typename T::Values& v, typename T::Emit& e) {
      R::template combine<T>(v, e, {});
    });

// Whether the author's code gets a Task as an argument.
template <class T>
consteval bool TakesTask() {
  if constexpr (kJoin<T>) {
    return T::kAuthorHasSetup;
  } else {
    return kHasSetup<T> || requires { requires ReducerTakesTask<typename T::Reduce, T>; } ||
           requires { requires ReducerTakesTask<typename T::Combine, T>; };
  }
}

// Whether the result of the job T may depend on how it is divided into tasks. The SDK cannot tell
// which members of a Task the job reads, so a job that has one must say so itself.
template <class T>
bool MaySeePlan() {
  if (needs_shuffle) return true;
  if constexpr (requires { bool{T::kAnyPlan}; }) return !T::kAnyPlan;
  return calls_task || TakesTask<T>();
}

// Fills the table of the job T.
template <class T>
class JobDef : public JobTable {
 public:
  [[gnu::cold, gnu::noinline]] explicit JobDef(const char* name) : JobTable(name) {
    FindMembers();
    def_.flags = (kMapOnly<T> ? MR_JOB_MAP_ONLY : 0) | (kHasHead<T> ? MR_JOB_HEAD_ROW : 0) |
                 (kSplitsFiles<T> ? MR_JOB_SPLITS_FILES : 0) | kRowFlag<T>;
    if constexpr (requires { requires T::kExactOffsets; }) def_.flags |= MR_JOB_EXACT_OFFSETS;
    if (!kMapOnly<T> && !MaySeePlan<T>()) def_.flags |= MR_JOB_ANY_PLAN;
    def_.flags |= MR_JOB_DECLARES_NEEDS;
    if constexpr (requires { T::mr_needs(); }) def_.flags |= T::mr_needs();
    if constexpr (requires { View(T::kHelp); }) def_.help = T::kHelp;
    def_.input_format = Keep(InputFormat<typename InputOf<T>::type>());
    def_.output_format = kRawOutput<T> ? "raw" : "tsv";
    def_.create = &Adapter<T>::Create;
    def_.destroy = &Adapter<T>::Destroy;
    def_.map = &Adapter<T>::Map;
    SetRows();
    if constexpr (kHasFinish<T> || kHasReduce<T> || kWritesRows<T> ||
                  !std::is_empty_v<FoldTableOf<T>>)
      def_.finish = &Adapter<T>::Finish;
    if constexpr (!kMapOnly<T>) SetReduce();
    if constexpr (kJoin<T>) {
      T::Describe(def_);
      def_.value_encoding = Keep(T::ValueEncoding());
    }
  }
  JobDef(const JobDef&) = delete;
  JobDef& operator=(const JobDef&) = delete;

 private:
  void SetRows() {
    if constexpr (kReadsRows<T>) def_.input_schema = SchemaOfRows<InputStruct<T>>();
    if constexpr (kReadsTags<T>) {
      [this]<class... Tag>(std::tuple<Tag...>) {
        (AddTable(0, Tag::tag(), SchemaOfRows<typename Tag::Row>()), ...);
      }(Row<T>());
    }
    if constexpr (kWritesRows<T>) def_.output_schema = SchemaOfRows<OutputStruct<T>>();
    if (kWritesRows<T> || kFilter<T> || kWritesAnyRows<T>) def_.output_format = "rows";
    if constexpr (kReadsAnyRows<T>) {
      AddParam("mr_json", "string", kWritesAnyRows<T> ? "keep" : "text",
               "whether JSON lines stay text; mrsubmit sets it");
    }
    if (kFilter<T>) def_.flags |= MR_JOB_KEEPS_ROWS;
    if (!kFilter<T> && (kReadsRows<T> || kReadsTags<T>)) def_.flags |= MR_JOB_COMPACT_COLUMNS;
    if constexpr (requires { T::mr_set_schema(); }) def_.set_schema = T::mr_set_schema();
  }

  void SetReduce() {
    using C = typename CombinerOf<T>::type;
    using V = typename T::Value;
    def_.key_type = Keep(TypeName<typename T::Key>());
    def_.value_type = Keep(TypeName<V>());
    def_.reduce = &Adapter<T>::Reduce;
    def_.check = &Adapter<T>::Check;
    if constexpr (kHasCombine<T> || !std::is_same_v<C, None>) {
      def_.combine = &Adapter<T>::Combine;
      def_.combine_name = CombinerName();
      if (!kHasCombine<T> && (Fold<C, V> || View(def_.combine_name) != "custom"))
        def_.flags |= MR_JOB_FOLDS;
    }
    if constexpr (kMeans<T>) def_.value_encoding = Keep(Joined({"mean of ", def_.value_type}));
    if constexpr (SendsPartials<T>)
      def_.value_encoding =
          Keep(Joined({def_.combine_name, " of ", def_.value_type, ", ", kAggregatesVersion}));
    if constexpr (kCounts<T>) {
      def_.value_encoding = "count";
      def_.fold = MR_FOLD_SUM;
      def_.fold_width = sizeof(std::uint64_t);
      def_.fold_value = MR_VALUE_UNSIGNED;
    }
    if constexpr (!kHasCombine<T> && kHasNativeFold<C, V>) {
      def_.fold = C::kFold;
      def_.fold_width = Integer<V> ? sizeof(V) : 0;
      def_.fold_value = std::is_signed_v<V> ? MR_VALUE_SIGNED : MR_VALUE_UNSIGNED;
    }
    if (!std::is_empty_v<FoldTableOf<T>>) def_.flags |= MR_JOB_MAP_FOLDS;
    if constexpr (!Grouping<typename T::Key, typename T::GroupBy>::kFull) {
      def_.group_size = &Adapter<T>::GroupSize;
      def_.group_name = FirstPartsName(Grouping<typename T::Key, typename T::GroupBy>::kParts);
      // The SDK's codecs mark the end of each part but the last.
      using By = Grouping<typename T::Key, typename T::GroupBy>;
      if (By::kParts < std::tuple_size_v<typename By::P> &&
          std::strstr(TypeName<typename By::Prefix>().c_str(), "custom") == nullptr) {
        def_.flags |= MR_JOB_PREFIX_GROUPS;
      }
    }
    if constexpr (PassesRecords()) def_.flags |= MR_JOB_IDENTITY_REDUCE;
    using P = typename PartitionOf<T>::type;
    if constexpr (kJoin<T> || requires { requires T::kAnyOrder; }) {
      static_assert(!std::is_same_v<P, TotalOrder>,
                    "mr::TotalOrder sorts the output, so the job cannot have kAnyOrder");
      def_.flags |= MR_JOB_ANY_ORDER;
    }
    def_.partition_kind = std::is_same_v<P, TotalOrder> ? MR_PARTITION_RANGE : MR_PARTITION_HASH;
    if constexpr (kHasPartition<T> || kByFirst<P> > 0) def_.partition = &Adapter<T>::Partition;
    if constexpr (!kHasPartition<T> && kByFirst<P> > 0)
      def_.partition_name = FirstPartsName(kByFirst<P>);
    if constexpr (HoldsGroups<T>) {
      static_assert(!kHasPartition<T> && std::is_same_v<P, HashPartition>,
                    "TopGroups compares all groups in one task: remove the job's partitioning");
      def_.finish = &Adapter<T>::Finish;
      def_.partition = [](void*, mr_bytes, std::uint32_t) { return std::uint32_t{0}; };
      def_.partition_name = "single";
      def_.flags |= MR_JOB_ANY_ORDER;
    }
  }

  const char* FirstPartsName(std::size_t count) {
    return Keep(Joined({"first ", IntegerText(count)}));
  }

  // The type's name if the SDK alone defines the behaviour, so that equal names mean equal
  // behaviour.
  const char* CombinerName() {
    using C = typename CombinerOf<T>::type;
    using V = typename T::Value;
    const char* const name = Keep(Demangle(typeid(C).name()));
    // The name "mr::Unique" means one value per key, and such map outputs are not interchangeable.
    if constexpr (std::is_same_v<C, Unique> && kNeedsDistinctValues<T>) return "mr::Dedup";
    const bool own_sum = std::is_same_v<C, Sum> && !ExactFold<Sum, V>;  // the plugin's operator +=
    return kHasCombine<T> || own_sum || std::strncmp(name, "mr::", 4) != 0 ? "custom" : name;
  }

  // Whether reduce writes exactly the bytes of the records.
  static constexpr bool PassesRecords() {
    if constexpr (!kHasReduce<T> && requires { typename T::Reduce; }) {
      return std::is_same_v<typename T::Reduce, Identity> && kRawOutput<T> &&
             Text<typename T::Key> && Text<typename T::Value>;
    }
    return false;
  }

  template <class R>
  static constexpr bool NeedsK() {
    return requires { R::kNeedsK; };
  }
  static constexpr bool NeedsK() {
    bool needs = false;
    if constexpr (requires { typename T::Reduce; }) needs = needs || NeedsK<typename T::Reduce>();
    if constexpr (requires { typename T::Combine; }) needs = needs || NeedsK<typename T::Combine>();
    return needs;
  }

  // A job registers its parameters and side files when it is constructed.
  void FindMembers() {
    Scope scope = DescribingScope();
    try {
      const ScopeGuard guard(&scope);
      [[maybe_unused]] const T job{};
      scope.Flush();
    } catch (...) {
      // If the constructor also throws with real parameters, Create() reports the error.
    }
    if constexpr (NeedsK()) {
      if (!HasParam("k")) AddParam("k", "uint", "10", "how many records to keep per group");
    }
  }
};

}  // namespace mr::detail
