// Copies bytes both ways between a socket and a stream of chunks.
#ifndef DROVER_COMMON_TUNNEL_PUMP_H_
#define DROVER_COMMON_TUNNEL_PUMP_H_

#include <memory>
#include <string>

#include "common/base/open_file.h"
#include "common/tunnel/io_loop.h"

namespace drover::tunnel {

// Holds at most one chunk for each direction, so a slow reader slows its writer and nothing else.
// Use it only on the loop's thread, and through a shared_ptr.
class Pump : public std::enable_shared_from_this<Pump> {
 public:
  virtual ~Pump() = default;

  // Waits for the socket, then calls WriteStream or OnSocketEnd. Call it again when the stream has
  // taken that chunk.
  void ReadSocket();
  // Writes all of `data`, then calls ReadStream. A socket that has failed discards it: what its
  // peer sent before must still be read.
  void WriteSocket(std::string data);

 protected:
  Pump(IoLoop& loop, OpenFile socket);

  virtual void WriteStream(std::string data) = 0;
  virtual void ReadStream() = 0;
  virtual void OnSocketEnd() = 0;
  // Asked before each write to the socket. If false, the pump stops writing.
  virtual bool MayWriteSocket() { return true; }

  bool HasUnwritten() const { return !unwritten_.empty(); }
  WatchedSocket& socket() { return socket_; }

 private:
  void Flush();

  WatchedSocket socket_;
  std::string unwritten_;
};

}  // namespace drover::tunnel

#endif  // DROVER_COMMON_TUNNEL_PUMP_H_
