// The API's description, made of the same descriptors as the API.
#ifndef DROVER_WEB_BRIDGE_OPENAPI_H_
#define DROVER_WEB_BRIDGE_OPENAPI_H_

#include <string>

namespace drover::web {

// OpenAPI 3.0 as JSON. `url` is the public address of drover-web; if it is empty, the server is
// given relative to the document, which also works under a subpath.
std::string MakeOpenApi(const std::string& url = "");

}  // namespace drover::web

#endif  // DROVER_WEB_BRIDGE_OPENAPI_H_
