drover_room(drover_base
  SOURCES files.cc log.cc notify.cc person_name.cc secret_names.cc selector.cc status.cc time.cc time_name.cc time_zone.cc words.cc)
# The log is the one user of spdlog; header-only, so that static programs need no library of it.
target_compile_definitions(drover_base PRIVATE FMT_HEADER_ONLY=1 SPDLOG_FMT_EXTERNAL=1)
