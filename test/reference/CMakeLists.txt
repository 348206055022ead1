# Compares docs/reference and packaging/mr.toml with the tables of the programs, and writes them.
mr_test(reference_pages SOURCES json_data.cc json_example.cc json_page.cc json_samples.cc reference_pages.cc
  DEPS mr_docgen mr_worker_tools nlohmann_json::nlohmann_json LABELS check)
add_dependencies(reference_pages plugin_wordcount)  # whose description is on a page
