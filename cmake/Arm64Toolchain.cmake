# Cross-build with the packages of `scripts/setup arm64`.
set(CMAKE_SYSTEM_NAME Linux)
set(CMAKE_SYSTEM_PROCESSOR aarch64)
set(CMAKE_C_COMPILER aarch64-linux-gnu-gcc)
set(CMAKE_CXX_COMPILER aarch64-linux-gnu-g++)
# Packaging runs the programs, to generate man pages and completions.
set(CMAKE_CROSSCOMPILING_EMULATOR qemu-aarch64)
