# The target drover_help_files: man pages and shell completions, in ${generated}.
set(outputs drover.bash drover.fish _drover)
foreach(program drover drover-agent drover-controller drover-web)
  add_custom_command(OUTPUT ${program}.1.gz
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_LIST_DIR}/man_page.py ${program}.1.gz ${CMAKE_CROSSCOMPILING_EMULATOR}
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

add_custom_target(drover_help_files ALL DEPENDS ${outputs})
