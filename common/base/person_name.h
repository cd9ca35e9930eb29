// How people and programs are called who ask something of the controller, on both sides of the
// wire.
#ifndef DROVER_COMMON_BASE_PERSON_NAME_H_
#define DROVER_COMMON_BASE_PERSON_NAME_H_

#include <string>

namespace drover {

inline constexpr size_t kLongestPersonName = 64;

// A letter, a digit or one of ._-@
bool FitsPersonName(char c);
// 1 to kLongestPersonName of them.
bool IsPersonName(const std::string& name);

inline constexpr size_t kLongestUserName = 256;

// Whether a name from a sign-in proxy can be recorded and displayed: 1 to kLongestUserName bytes of
// UTF-8, without control characters, invisible characters, or spaces at either end.
bool IsUserName(const std::string& name);

// Percent-encodes the bytes that FitsPersonName rejects, because gRPC metadata must be ASCII.
std::string EncodeUserName(const std::string& name);
// Returns an empty string unless `encoded` is the encoding of a valid user name.
std::string DecodeUserName(const std::string& encoded);

}  // namespace drover

#endif  // DROVER_COMMON_BASE_PERSON_NAME_H_
