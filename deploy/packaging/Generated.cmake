# The target drover_package_files: man pages, shell completions and the notices of linked libraries, in ${generated}.
set(outputs NOTICES drover.bash drover.fish _drover)
foreach(program drover drover-agent drover-controller drover-web)
  add_custom_command(OUTPUT ${program}.1.gz
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_LIST_DIR}/man_page.py ${program}.1.gz ${CMAKE_CROSSCOMPILING_EMULATOR}
            $<TARGET_FILE:${program}>
    DEPENDS ${program} packaging/man_page.py VERBATIM)
  list(APPEND outputs ${program}.1.gz)
endforeach()

add_custom_command(OUTPUT drover.bash drover.fish _drover
  COMMAND drover completion bash > drover.bash
  COMMAND drover completion fish > drover.fish
  COMMAND drover completion zsh > _drover
  # zsh runs the file itself for the first completion.
  COMMAND echo _drover >> _drover
  DEPENDS drover VERBATIM)

set(linked CLI/CLI.hpp boost/beast.hpp fmt/format.h nlohmann/json.hpp spdlog/spdlog.h)
list(TRANSFORM linked PREPEND /usr/include/)
list(APPEND linked ${static_paths} ${absl_archives} ${tls_archives} ${DROVER_TCMALLOC})
foreach(archive libc.a libstdc++.a)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-file-name=${archive} OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE)
  list(APPEND linked ${path})
endforeach()
add_custom_command(OUTPUT NOTICES
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_LIST_DIR}/notices.py NOTICES ${linked}
  DEPENDS drover packaging/notices.py VERBATIM)

# The controller's libraries and loader, for single-host mode on a host that lacks them.
get_filename_component(system_libraries ${CURL_LIBRARIES} DIRECTORY)
add_custom_command(OUTPUT runtime/NOTICES
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_LIST_DIR}/runtime.py runtime ${system_libraries} $<TARGET_FILE:drover-controller>
  DEPENDS drover-controller packaging/runtime.py packaging/notices.py VERBATIM)
list(APPEND outputs runtime/NOTICES)

add_custom_target(drover_package_files DEPENDS ${outputs})
