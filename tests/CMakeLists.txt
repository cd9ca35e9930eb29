# What runs a simulation or is timed is optimised; for everything else the compiler's time counts more.
# Test files go one by one: their helpers have the same names.
set(CMAKE_UNITY_BUILD OFF)
set(optimised support simulation bench)
set(plain unit programs contract lab packages golden fuzz lint web)
foreach(part ${optimised} ${plain})
  if(part STREQUAL "unit")
    add_compile_options(-O0)
  endif()
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${part}/CMakeLists.txt)
    add_subdirectory(${part})
  endif()
endforeach()
