// Decides what a failed attempt means, and whether another may succeed. It is pure.
#pragma once

#include <string>

#include "common/io/http.h"
#include "common/io/object_store.h"
#include "common/s3/documents.h"

namespace s3 {

struct Failure {
  io::ObjectError::Kind kind = io::ObjectError::Kind::kUnavailable;
  std::string cause;  // completes a sentence that names the operation, the bucket and the key
  std::string code;   // S3's own, if the response had one
  int file_errno = 0;

  bool is_retriable() const { return kind == io::ObjectError::Kind::kUnavailable; }
};

// This is for an attempt that got no complete response.
Failure failure_of(const io::HttpError& error);
// This is for a response that is not a success. Its status is 200 if the server began to answer
// before it failed.
Failure failure_of(const io::HttpResponse& response);
Failure failure_of(int status, const ErrorDocument& error);

}  // namespace s3
