/* What plugin ABI 1.3 has added to the C interface. */
/* run: Refuses in/stop.txt --max-attempts 1 */
/* run: Holds in/stop.txt --skip-bad-records 1 -P share=0.25 --per-file */
/* run: Shares in/stop.txt -f table=in/owners.csv --per-file */
/* run: Sets in/tables/pages.jsonl */
#include <mr/mr_abi.h>
#include <string.h>

#define TEXT(literal) ((mr_bytes){literal, sizeof(literal) - 1})

_Static_assert(MR_ABI_MINOR >= 3 && MR_ABI_MINOR_WITH_ROWS == 2, "versions never change");
_Static_assert(MR_JOB_ANY_ORDER == 2048u, "nor do flags");

__attribute__((section(MR_ABI_TAG_SECTION), used)) static const mr_abi_tag tag = {
    .magic = MR_ABI_MAGIC,
    .abi_major = MR_ABI_MAJOR,
    .abi_minor = MR_ABI_MINOR,
    .size = sizeof(mr_abi_tag),
    .job_def_size = sizeof(mr_job_def),
    .task_size = sizeof(mr_task),
    .flags = MR_FLAG_OPTIMIZED,
    .sdk_version = "0.2.0",
    .compiler = "C"};

static void* Create(const mr_task* task) { return (void*)(uintptr_t)task; }
static void Destroy(void* job) { (void)job; }

static int WriteLine(mr_sink* sink, mr_bytes text) {
  if ((size_t)(sink->end - sink->cursor) <= text.size && sink->more(sink, text.size + 1) != 0)
    return MR_STOP;
  memcpy(sink->cursor, text.data, text.size);
  sink->cursor += text.size;
  *sink->cursor++ = '\n';
  return MR_OK;
}

/* Holds the records of a call, and then blames the first one. */
static int Hold(void* job, const mr_records* records, mr_sink* sink) {
  const mr_task* task = job;
  records->hold(records->host, records->count);
  if (records->blame_held(records->host, 0, TEXT("archaic")) != 0)
    return WriteLine(sink, TEXT("left out"));
  task->fail(task->host, MR_FAIL_BAD_RECORD, TEXT("Held"), TEXT("archaic"));
  return MR_FAILED;
}

/* The image is a text, after the address and size of that text. */
static int Build(void* user, const mr_image_sink* sink) {
  const mr_bytes text = {sink->address + sizeof(mr_bytes), strlen(user)};
  sink->append(sink->host, (mr_bytes){(const char*)&text, sizeof text});
  sink->append(sink->host, (mr_bytes){user, text.size});
  return MR_OK;
}

static int Share(void* job, const mr_records* records, mr_sink* sink) {
  (void)records;
  const mr_task* task = job;
  static char text[] = "from the image";
  const mr_bytes image = task->share_side(task->host, TEXT("table"), text, Build);
  /* Not every machine can share a table. */
  return WriteLine(sink, image.size == 0 ? TEXT(text) : *(const mr_bytes*)(const void*)image.data);
}

/* Keeps the first two rows, and numbers them. The number of the second is null. */
static int Set(void* job, const mr_records* records, mr_sink* sink) {
  (void)job, (void)records;
  const int64_t first = 1;
  const uint8_t kept = 3;
  if (sink->set(sink, 0, 0, (mr_bytes){(const char*)&first, sizeof first}) != 0 ||
      sink->set(sink, 1, 0, (mr_bytes){NULL, MR_UNSET}) != 0 || sink->keep(sink, &kept) != 0)
    return MR_STOP;
  return MR_OK;
}

static void Release(struct ArrowSchema* schema) { (void)schema; }
static struct ArrowSchema words = {
    .format = "l", .name = "words", .flags = ARROW_FLAG_NULLABLE, .release = Release};
static struct ArrowSchema* columns[] = {&words};
static const struct ArrowSchema row = {
    .format = "+s", .name = "", .n_children = 1, .children = columns, .release = Release};

static const mr_param_def share = {sizeof(mr_param_def), "share", "float:0..1", "0.5", "unused"};
static const mr_side_file_def table = {sizeof(mr_side_file_def), 0, "table", "not read"};
static const mr_tagged_schema table_schema = {sizeof(mr_tagged_schema), MR_TAGGED_SIDE_FILE,
                                              "table", &row};

#define JOB(NAME, MAP, INPUT, OUTPUT)                                                     \
  .size = sizeof(mr_job_def), .name = NAME, .help = "", .key_type = "", .value_type = "", \
  .input_format = INPUT, .output_format = OUTPUT, .create = Create, .destroy = Destroy, .map = MAP

static const mr_job_def holds = {JOB("Holds", Hold, "lines", "raw"), .flags = MR_JOB_MAP_ONLY,
                                 .params = &share, .param_count = 1};
static const mr_job_def refuses = {JOB("Refuses", Hold, "lines", "raw"), .flags = MR_JOB_MAP_ONLY};
static const mr_job_def shares = {JOB("Shares", Share, "lines", "raw"),
                                  .flags = MR_JOB_MAP_ONLY,
                                  .side_files = &table,
                                  .side_file_count = 1,
                                  .tagged_schemas = &table_schema,
                                  .tagged_schema_count = 1};
static const mr_job_def sets = {JOB("Sets", Set, "rows", "rows"),
                                .flags = MR_JOB_MAP_ONLY | MR_JOB_KEEPS_ROWS, .input_schema = &row,
                                .set_schema = &row};
static const mr_job_def* const jobs[] = {&holds, &refuses, &shares, &sets};
static const mr_plugin plugin = {
    sizeof(mr_plugin), MR_ABI_MAGIC, MR_ABI_MAJOR, MR_ABI_MINOR, 4, jobs};

MR_EXPORT const mr_plugin* mr_plugin_entry(void) { return &plugin; }
