// For conditions that only a programming error can break. They are checked in every build.
#ifndef DROVER_COMMON_BASE_ASSERT_H_
#define DROVER_COMMON_BASE_ASSERT_H_

namespace drover {

// Unless `holds`, logs `what` and aborts.
void Assert(bool holds, const char* what);

}  // namespace drover

#endif  // DROVER_COMMON_BASE_ASSERT_H_
