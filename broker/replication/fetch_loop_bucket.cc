// This part of FetchLoop takes the records that a leader has left in the bucket. The next Fetch
// waits for their download, as it waits for their flush.
#include <utility>

#include "broker/replication/bucket/downloader.h"
#include "broker/replication/fetch_loop.h"

namespace broker {

void FetchLoop::download(std::vector<Referenced> referenced) {
  std::vector<transport::Downloader::Ranges> ranges;
  ranges.reserve(referenced.size());
  for (Referenced& each : referenced) ranges.push_back(std::move(each.data.moldau_ranges));
  // The loop owns the downloader, and so outlives the call.
  downloader_->download(std::move(ranges),
                        [this, referenced = std::move(referenced)](
                            const std::vector<base::BytesView>& records) mutable {
                          for (std::size_t i = 0; i < records.size(); ++i) {
                            const auto at = by_tag(referenced[i].tag);
                            // Without records the fetch offset stays, so the leader answers for the
                            // partition again.
                            if (at == items_.end() || !at->second.sent || records[i].empty())
                              continue;
                            referenced[i].data.records = wire::Records::of(records[i]);
                            take(at, referenced[i].data);
                          }
                          step();
                        });
}

}  // namespace broker
