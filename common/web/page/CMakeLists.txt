# All files of the page. The scripts are one file for the browser, joined in this order.
set(PAGE_SOURCE ${CMAKE_BINARY_DIR}/generated/common/web/page/sources.cc)
mr_embed(${PAGE_SOURCE} common/web/page/sources.h mr::page::Sources ${CMAKE_CURRENT_SOURCE_DIR}
  index.html app.css favicon.svg
  dom.js text.js api.js parts.js charts.js job.js task.js pages.js app.js)
mr_room(mr_common_page SOURCES page.cc ${PAGE_SOURCE} DEPS mr_common_base)
