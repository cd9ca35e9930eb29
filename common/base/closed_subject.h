#ifndef DROVER_COMMON_BASE_CLOSED_SUBJECT_H_
#define DROVER_COMMON_BASE_CLOSED_SUBJECT_H_

namespace drover {

// The common name of the admin certificate that an agent makes for a closed node. It is the same on
// all hosts, because the nodes pass requests on under that name.
inline constexpr char kClosedSubject[] = "drover-closed";

}  // namespace drover

#endif  // DROVER_COMMON_BASE_CLOSED_SUBJECT_H_
