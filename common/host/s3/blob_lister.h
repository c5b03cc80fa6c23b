// Lists the blobs of an Azure container as io::ObjectStore promises. It is thread-safe, and its
// calls block.
//
// Azure continues a listing at an opaque marker, and not after a key. The lister remembers the
// markers of recent pages, starts with the last page that began at or before `start_after`, and
// skips entries up to there. Paging through a folder therefore reads each page twice. The marker of
// the following page would be cheaper, but it can miss a blob that was written in between.
#pragma once

#include <deque>
#include <string>

#include "common/base/mutex.h"
#include "common/host/s3/s3_transport.h"
#include "common/io/object_store.h"

namespace host {

class BlobLister {
 public:
  explicit BlobLister(S3Transport& transport) : transport_(transport) {}

  S3Result<io::ObjectListing> list(const io::ListObjects& request, bool is_probe);

 private:
  struct KnownPage {
    std::string prefix;
    std::string delimiter;
    std::string first_position;
    std::string marker;
    friend bool operator==(const KnownPage&, const KnownPage&) = default;
  };

  S3Result<io::ObjectListing> list_from(std::string marker, const io::ListObjects& request,
                                        bool is_probe);
  // Returns an empty marker if the listing must start at the prefix.
  std::string marker_before(const io::ListObjects& request);
  void remember(KnownPage page);

  S3Transport& transport_;
  base::Mutex mutex_;
  std::deque<KnownPage> pages_ MOLDAU_GUARDED_BY(mutex_);  // The last is the most recent.
};

}  // namespace host
