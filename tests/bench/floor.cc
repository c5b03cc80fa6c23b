// bench_floor PORT DIRECTORY: the least that a broker does for producers. It parses, checks batches
// as Moldau does, writes them, syncs their files for acks=all, and answers. No indexes, sequences,
// limits or reading. Loopback only, a thread for each connection; it ends at the first surprise.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <unistd.h>

#include <map>
#include <mutex>
#include <thread>

#include "common/base/check.h"
#include "common/record/batch_view.h"
#include "common/record/validate.h"
#include "common/wire/api_key.h"
#include "common/wire/frame.h"
#include "common/wire/msg/api_versions_response.h"
#include "common/wire/msg/create_topics_request.h"
#include "common/wire/msg/create_topics_response.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/metadata_request.h"
#include "common/wire/msg/metadata_response.h"
#include "common/wire/msg/produce_request.h"
#include "common/wire/msg/produce_response.h"
#include "common/wire/reader.h"
#include "common/wire/writer.h"

namespace {

using wire::ApiKey;

constexpr std::int32_t kFrameMax = 4 << 20;

template <class Request>
Request decoded(wire::Reader& in, std::int16_t version) {
  Request request;
  CHECK(request.decode(in, version));
  return request;
}

class Floor {
 public:
  Floor(std::uint16_t port, std::string directory)
      : port_(port), directory_(std::move(directory)) {}

  void serve(int socket) {
    base::Bytes input(kFrameMax + wire::kFrameSizeBytes);
    for (std::size_t filled = 0;;) {
      const ssize_t count = recv(socket, &input[filled], input.size() - filled, 0);
      if (count <= 0) break;
      base::BytesView rest(input.data(), filled + static_cast<std::size_t>(count));
      const base::Bytes output = answer_all(rest);
      if (!output.empty()) send(socket, output.data(), output.size(), MSG_NOSIGNAL);
      if (rest.data() != input.data()) std::memmove(input.data(), rest.data(), rest.size());
      filled = rest.size();
    }
    close(socket);
  }

 private:
  struct Partition {
    int file = -1;
    base::Offset end{0};
  };

  // One write for each file and one answer for all that a wake has brought.
  base::Bytes answer_all(base::BytesView& rest) {
    const std::lock_guard lock(mutex_);
    base::Bytes output;
    for (auto frame = wire::parse_frame(rest, kFrameMax);
         frame.state == wire::FrameState::kComplete; frame = wire::parse_frame(rest, kFrameMax)) {
      wire::Writer out;
      answer(frame.payload, out);
      output.insert(output.end(), out.bytes().begin(), out.bytes().end());
      rest = rest.subspan(frame.frame_size);
    }
    for (const auto& [file, parts] : std::exchange(unwritten_, {})) {
      for (std::size_t at = 0; at < parts.size(); at += IOV_MAX) {
        CHECK(writev(file, &parts[at], std::min(IOV_MAX, static_cast<int>(parts.size() - at))) > 0);
      }
      CHECK(!syncs_ || fdatasync(file) == 0);
    }
    return output;
  }

  void answer(base::BytesView payload, wire::Writer& out) {
    wire::Reader in(payload);
    wire::RequestHeader header;
    CHECK(wire::decode_request_header(in, header) == wire::HeaderResult::kOk);
    const std::int16_t version = header.api_version;
    const std::size_t frame = wire::begin_frame(out);
    wire::encode_response_header(out, header.api_key, version, header.correlation_id);
    const auto key = static_cast<ApiKey>(header.api_key);
    if (key == ApiKey::kProduce) {
      produce(decoded<wire::ProduceRequest>(in, version)).encode(out, version);
    } else if (key == ApiKey::kMetadata) {
      metadata(decoded<wire::MetadataRequest>(in, version)).encode(out, version);
    } else if (key == ApiKey::kCreateTopics) {
      create(decoded<wire::CreateTopicsRequest>(in, version).topics.at(0)).encode(out, version);
    } else if (key == ApiKey::kInitProducerId) {
      wire::InitProducerIdResponse{.producer_id = 1}.encode(out, version);
    } else {
      CHECK(key == ApiKey::kApiVersions);
      // librdkafka sends today's batches, and zstd, only to a broker that names Fetch too.
      wire::ApiVersionsResponse{
          .api_keys = {{0, 0, 9}, {1, 0, 11}, {3, 0, 9}, {18, 0, 3}, {19, 2, 4}, {22, 0, 4}}}
          .encode(out, version);
    }
    CHECK(wire::end_frame(out, frame));
  }

  wire::ProduceResponse produce(const wire::ProduceRequest& request) {
    wire::ProduceResponse response;
    syncs_ = request.acks == -1;
    for (const auto& topic : request.topic_data) {
      response.responses.push_back({.name = topic.name});
      for (const auto& data : topic.partition_data) {
        Partition& partition = topics_.at(topic.name).at(static_cast<std::size_t>(data.index));
        const base::BytesView sent = data.records.bytes;
        const base::MutableBytes batch(const_cast<std::byte*>(sent.data()), sent.size());
        CHECK(record::validate_produce(batch, {.produce_version = 9, .now = time(nullptr) * 1000})
                  .has_value());
        response.responses.back().partition_responses.push_back(
            {.index = data.index, .base_offset = partition.end.value()});
        record::set_base_offset(batch, partition.end);
        partition.end = record::BatchView::parse(batch)->next_offset();
        unwritten_[partition.file].push_back({batch.data(), batch.size()});
      }
    }
    return response;
  }

  wire::MetadataResponse metadata(const wire::MetadataRequest& request) {
    wire::MetadataResponse response{.brokers = {{.host = "127.0.0.1", .port = port_}}};
    if (!request.topics) return response;
    for (const auto& topic : *request.topics) {
      response.topics.push_back({.name = topic.name});
      for (int i = 0; i < std::ssize(topics_[topic.name.value_or("")]); ++i) {
        response.topics.back().partitions.push_back(
            {.partition_index = i, .replica_nodes = {0}, .isr_nodes = {0}});
      }
    }
    return response;
  }

  wire::CreateTopicsResponse create(const wire::CreateTopicsRequest::CreatableTopic& topic) {
    for (int i = 0; i < topic.num_partitions; ++i) {
      const std::string path = directory_ + "/" + std::to_string(++files_) + ".log";
      topics_[topic.name].push_back({open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL, 0600)});
    }
    return {.topics = {{.name = topic.name}}};
  }

  const std::uint16_t port_;
  const std::string directory_;
  std::mutex mutex_;
  std::map<std::string, std::vector<Partition>> topics_;
  std::map<int, std::vector<iovec>> unwritten_;
  bool syncs_ = false;
  int files_ = 0;
};

}  // namespace

int main(int argc, char** argv) {
  CHECK(argc == 3);
  const auto port = static_cast<std::uint16_t>(std::stoi(argv[1]));
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  const int on = 1;
  setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  CHECK(bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  CHECK(listen(listener, 16) == 0);
  Floor floor(port, argv[2]);
  while (true) {
    const int socket = accept(listener, nullptr, nullptr);
    CHECK(socket >= 0);
    std::thread([&floor, socket] { floor.serve(socket); }).detach();
  }
}
