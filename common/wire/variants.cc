// Compiles the copy, move and destruction code of all message variants in one place.
#include "common/base/compiled_variant_members.h"
#include "common/wire/control.h"
#include "common/wire/records.h"
#include "common/wire/task_link.h"

MR_COMPILE_VARIANT(mr::wire::Work);
MR_COMPILE_VARIANT(mr::wire::AttemptResult);
MR_COMPILE_VARIANT(mr::wire::RequestBody);
MR_COMPILE_VARIANT(mr::wire::ResponseBody);
MR_COMPILE_VARIANT(mr::wire::RecordBody);
MR_COMPILE_VARIANT(mr::wire::ToTask);
MR_COMPILE_VARIANT(mr::wire::FromTask);
