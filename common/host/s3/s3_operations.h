// The operations of io::ObjectStore other than put, as blocking calls. Each may take several
// requests.
#pragma once

#include <cstddef>
#include <string>

#include "common/host/s3/s3_transport.h"
#include "common/io/object_store.h"

namespace host {

S3Result<io::ObjectData> s3_get(S3Transport& transport, const io::GetObject& request);
S3Result<io::ObjectListing> s3_list(S3Transport& transport, const io::ListObjects& request,
                                    bool is_probe = false);
S3Result<void> s3_delete(S3Transport& transport, const io::DeleteObjects& request);
S3Result<void> s3_delete_one(S3Transport& transport, const std::string& key);
// `now` is used only if the server does not tell its own time.
S3Result<std::size_t> s3_abort_uploads(S3Transport& transport, const io::AbortUploads& request,
                                       base::WallMs now);

}  // namespace host
