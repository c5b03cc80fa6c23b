// These tests script what MinIO does not do. tests/tiered/test_s3_client.py has the rest.
#include "common/host/s3/s3_store.h"

#include <gtest/gtest.h>

#include <latch>

#include "common/host/disk/posix_disk.h"
#include "common/host/s3/test_waiting.h"
#include "common/host/system_clock.h"
#include "tests/sim/sim_http.h"

namespace host {
namespace {

using StoreError = io::ObjectError::Kind;

class S3StoreTest : public testing::Test {
 protected:
  ~S3StoreTest() override { store->stop(); }

  std::unique_ptr<S3Store> make() {
    const auto make_client = [this](const HttpClientOptions& /*options*/) {
      auto client = std::make_unique<sim::SimHttpClient>(base::Random(1));
      client->serve("http://s3.test", [this](const io::HttpRequest& request) {
        return sim::SimHttpClient::Reply{answer(request)};
      });
      return client;
    };
    const auto environment = [](std::string_view name) { return name.contains("KEY") ? "k" : ""; };
    return make_s3_store({.bucket = {"b", "http://s3.test", "r", true},
                          .request_timeout = std::chrono::hours(1),
                          .first_backoff = std::chrono::microseconds(1),
                          .part_bytes = 4,
                          .environment = environment,
                          .make_client = make_client},
                         clock, diag)
        .value();
  }
  io::HttpResponse answer(const io::HttpRequest& request) {
    if (before_answer) before_answer(request);
    const base::Lock lock(mutex);
    seen.push_back(request.method + " " + request.url.substr(16));
    return seen.size() <= script.size() ? script[seen.size() - 1]
                                        : io::HttpResponse{200, {{"ETag", "e"}}};
  }

  SystemClock clock;
  base::SilentDiag diag;
  base::Mutex mutex;
  std::vector<io::HttpResponse> script;  // Requests after its end succeed.
  std::vector<std::string> seen;
  std::function<void(const io::HttpRequest&)> before_answer;
  std::unique_ptr<S3Store> store = make();
  WaitingStore waiting{*store};
};

const io::HttpResponse kUploadBegun{
    .status = 200,
    .body =
        "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>"};

// Goal: a success needs S3's proof, and retries are bounded. Method: answer 200 without an ETag,
// and then refuse.
TEST_F(S3StoreTest, RetriesOnlyWhatMaySucceed) {
  script = {{503}, {200}, {500}, {503}, {403}};
  EXPECT_EQ(waiting.put({"k"}).error().kind, StoreError::kUnavailable);
  EXPECT_EQ(seen.size(), 4U);
  const io::ObjectError error = waiting.put({"k"}).error();
  EXPECT_TRUE(
      error.message.starts_with("cannot write k in the bucket b at http://s3.test: access"));
  EXPECT_TRUE(error.is_misconfiguration());
  EXPECT_EQ(seen.size(), 5U);
}

// Goal: an error inside a 200 does not complete an upload. Method: script one, and then a refusal.
TEST_F(S3StoreTest, AbortsAnUploadThatIsNotCompleted) {
  const io::HttpResponse part{200, {{"ETag", "e"}}};
  script = {kUploadBegun,
            part,
            part,
            {.status = 200, .body = "  <Error><Code>InternalError</Code></Error>"},
            {.status = 404, .body = "<Error><Code>NoSuchUpload</Code></Error>"}};
  EXPECT_EQ(waiting.put({"k", {"12", "345"}}).error().kind, StoreError::kUnavailable);
  EXPECT_EQ(std::vector(seen.begin() + 3, seen.end()),
            (std::vector<std::string>{"POST /k?uploadId=u", "POST /k?uploadId=u",
                                      "DELETE /k?uploadId=u"}));
}

// Goal: bytes that the caller rejects, or that a file lacks, make no object. Method: reject the
// second part, and upload from an empty file.
TEST_F(S3StoreTest, SendsOnlyInspectedBytes) {
  script = {kUploadBegun};
  const auto inspect = [](base::BytesView bytes) { return !base::as_text(bytes).contains('!'); };
  EXPECT_EQ(waiting.put({"k", {"1234!6789"}, inspect}).error().kind, StoreError::kCancelled);
  const io::FileSlice slice{PosixDisk().open("/dev/null", io::OpenMode::kRead).value(), 0, 3};
  EXPECT_EQ(waiting.put({"k", {slice}}).error().kind, StoreError::kLocalFile);
  EXPECT_EQ(seen, (std::vector<std::string>{"POST /k?uploads=", "PUT /k?partNumber=1&uploadId=u",
                                            "DELETE /k?uploadId=u"}));
}

// Goal: no other bytes than the requested ones are returned. Method: a table of wrong responses,
// and a full disk.
TEST_F(S3StoreTest, RefusesWrongRangesAndLargeObjects) {
  const auto range = [](const std::string& header, const std::string& body) {
    return io::HttpResponse{206, {{"Content-Range", "bytes " + header}}, body};
  };
  script = {{200, {}, "0123456789"}, range("1-3/10", "123"), range("2-3/10", "23"),
            range("2-4/10", "2345"), range("2-4/10", "23"),  range("2-4/10", "234"),
            {200, {}, "0123456789"}, {200, {}, "0123456789"}};
  for (int i = 0; i < 4; ++i)
    EXPECT_EQ(waiting.get({"k", 2, 3}).error().kind, StoreError::kRefused);
  EXPECT_EQ(waiting.get({"k", 2, 3}).value().bytes, "234");
  EXPECT_EQ(waiting.get({.key = "k", .bytes_max = 9}).error().kind, StoreError::kTooLarge);
  const auto full = PosixDisk().open("/dev/full", io::OpenMode::kReadWrite).value();
  EXPECT_EQ(waiting.get({.key = "k", .file = full}).error().file_errno, ENOSPC);
}

// Goal: an empty page that S3 continues is not taken for the end. Method: script one.
TEST_F(S3StoreTest, FillsAListingFromSeveralPages) {
  const std::string start =
      "<ListBucketResult><IsTruncated>true</IsTruncated>"
      "<NextContinuationToken>t</NextContinuationToken>";
  script = {
      {200, {}, start + "</ListBucketResult>"},
      {200, {}, start + "<CommonPrefixes><Prefix>a/</Prefix></CommonPrefixes></ListBucketResult>"}};
  const io::ObjectListing listing = waiting.list({.delimiter = "/", .limit = 1}).value();
  EXPECT_EQ(listing.folders, std::vector<std::string>{"a/"});
  EXPECT_EQ(listing.next, io::after_folder("a/"));
  EXPECT_TRUE(seen.back().contains("continuation-token=t"));
}

// Goal: a key that was not deleted is an error, and servers without bulk deletes work. Method:
// script both.
TEST_F(S3StoreTest, ReportsKeysThatWereNotDeleted) {
  script = {{200,
             {},
             "<DeleteResult><Error><Key>y</Key><Code>AccessDenied</Code></Error></DeleteResult>"},
            {501, {}, "<Error><Code>NotImplemented</Code></Error>"}};
  EXPECT_TRUE(waiting.remove({{"x", "y"}}).error().message.contains("for y, access is denied"));
  EXPECT_TRUE(waiting.remove({{"x", "", "y"}}));
  EXPECT_EQ(std::vector(seen.begin() + 2, seen.end()),
            (std::vector<std::string>{"DELETE /x", "DELETE /y"}));
}

// Goal: a busy lane delays no other, and urgent requests go first. Method: hold the only thread of
// the read lane.
TEST_F(S3StoreTest, LanesAreIndependentAndPreferUrgentRequests) {
  std::latch entered(1);
  std::latch released(1);
  before_answer = [&](const io::HttpRequest& request) {
    if (!request.url.ends_with("held")) return;
    entered.count_down();
    released.wait();
  };
  store->allow_threads(io::ObjectLane::kRead, 1);
  for (const std::string key : {"held", "ahead", "urgent"}) {
    store->get({.key = key, .lane = io::ObjectLane::kRead, .is_urgent = key == "urgent"}, waiting,
               [](const io::ObjectResult<io::ObjectData>& data) { EXPECT_TRUE(data); });
    entered.wait();
  }
  EXPECT_TRUE(waiting.get({"small"}));
  released.count_down();
  for (int i = 0; i < 3; ++i) waiting.run_one();
  EXPECT_EQ(seen,
            (std::vector<std::string>{"GET /small", "GET /held", "GET /urgent", "GET /ahead"}));
}

}  // namespace
}  // namespace host
