mr_room(mr_submit_views SOURCES views/pipeline_view.cc)
mr_room(mr_submit_watch SOURCES watch/pipeline_display.cc)
