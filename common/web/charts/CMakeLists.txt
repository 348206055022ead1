mr_room(mr_common_charts SOURCES histogram.cc json.cc timeline.cc DEPS mr_common_json mr_common_wire)
