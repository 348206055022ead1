/* What Go cannot do itself: call functions through pointers that C hands over. */
#pragma once
#include <stdlib.h>

/* A copy of common/abi/mr_abi.h: a Go module has no links and no files outside its directory. */
#include "mr_abi.h"

int mr_go_more(mr_sink* sink, size_t need);
mr_sink* mr_go_named(mr_sink* sink, const char* name, size_t size);
int mr_go_next(mr_group* group, mr_bytes* key, mr_bytes* value);
mr_bytes mr_go_param(const mr_task* task, const char* name, size_t size);
mr_bytes mr_go_side_path(const mr_task* task, const char* name, size_t size);
int64_t* mr_go_counter(const mr_task* task, const char* group, size_t group_size, const char* name,
                       size_t name_size);
void mr_go_log(const mr_task* task, int level, const char* text, size_t size);
void mr_go_status(const mr_task* task, const char* text, size_t size);
void mr_go_fail(const mr_task* task, int kind, const char* type, size_t type_size, const char* what,
                size_t what_size);
