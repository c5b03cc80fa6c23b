#include "common/host/node_exit.h"

#include <cerrno>

namespace host {

int exit_code_for(const io::IoError& error) {
  if (error.code == EWOULDBLOCK) return kExitDirectoryInUse;
  if (error.code == kRefusedConfigErrno) return kExitBadConfig;
  return error.code == EBADMSG ? kExitDamagedData : 1;
}

}  // namespace host
