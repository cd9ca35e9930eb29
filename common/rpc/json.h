// The JSON form of API messages, which is the same for the CLI and the HTTP API.
#ifndef DROVER_COMMON_RPC_JSON_H_
#define DROVER_COMMON_RPC_JSON_H_

#include <google/protobuf/stubs/common.h>
#include <google/protobuf/util/json_util.h>

namespace drover::rpc {

// Prints fields under their names in the .proto file, including those that have the default value.
inline auto ApiJsonOptions() {
  google::protobuf::util::JsonPrintOptions options;
#if GOOGLE_PROTOBUF_VERSION >= 5026000
  options.always_print_fields_with_no_presence = true;
#else
  options.always_print_primitive_fields = true;
#endif
  options.preserve_proto_field_names = true;
  return options;
}

}  // namespace drover::rpc

#endif  // DROVER_COMMON_RPC_JSON_H_
