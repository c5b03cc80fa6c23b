// Gives the objects that OpenSSL allocates an owner that frees them.
#pragma once

#include <memory>

namespace auth {

template <class Thing, class Result>
std::unique_ptr<Thing, Result (*)(Thing*)> owned(Thing* thing, Result (*free)(Thing*)) {
  return {thing, free};
}

}  // namespace auth
