# Writes embedded.cc. The packages, the archive and a build directory have these files in different places, or not at all.
function(drover_embed_host_files)
  set(names kBecomeRootScript kStepsScript kAgentUnit kPackagedPolicy)
  set(paths controller/cli/host_add/become_root.sh controller/cli/host_add/steps.sh deploy/systemd/drover-agent.service
            deploy/config/agent.yaml)
  set(source "#include \"controller/cli/host_add/embedded.h\"\n")
  foreach(name path IN ZIP_LISTS names paths)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/${path})
    file(READ ${PROJECT_SOURCE_DIR}/${path} text)
    string(APPEND source "const char drover::cli::host_add::${name}[] = R\"embedded(${text})embedded\";\n")
  endforeach()
  file(CONFIGURE OUTPUT embedded.cc CONTENT "@source@" @ONLY)
endfunction()

drover_embed_host_files()
