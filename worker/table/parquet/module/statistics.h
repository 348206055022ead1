// Decides which statistics of a footer can be relied on.
#pragma once

#include <arrow/type_fwd.h>
#include <parquet/metadata.h>

#include "worker/table/parquet/module_api.h"

namespace mr::parquet_module {

// `type`: the leaf's type in a batch. Unreadable statistics count as none.
mr_parquet_statistics TrustedStatistics(const parquet::FileMetaData& footer, int row_group,
                                        int leaf, const arrow::DataType& type);

}  // namespace mr::parquet_module
