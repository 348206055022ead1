#include "common/socket/tls_stream.h"

#include <gmock/gmock.h>
#include <openssl/ssl.h>
#include <openssl/x509.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

namespace mr::net {
namespace {

using testing::HasSubstr;

std::optional<Secret> FindKey(std::string_view name) {
  return name == "job" ? std::optional(Secret("the secret")) : std::nullopt;
}
const FindSecret kFind = FindKey;

std::array<Descriptor, 2> Pair() {
  int ends[2];
  EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends), 0);
  return {Descriptor(ends[0]), Descriptor(ends[1])};
}

// Two ends of one connection, in one thread.
struct Connection {
  explicit Connection(SharedKey key, std::array<Descriptor, 2> ends = Pair())
      : client(std::move(*TlsClient(std::move(ends[0]), std::move(key)))),
        server(std::move(*TlsServer(std::move(ends[1]), kFind))) {}

  // Sends the bytes from one end to the other. Stops at the first error, which goes to `problem`.
  std::string Pass(std::string_view bytes, ByteStream& from, ByteStream& to) {
    std::string received;
    std::string buffer(100'000, '\0');
    const size_t size = bytes.size();
    for (int idle = 0; received.size() < size && idle < 100; ++idle) {
      if (!bytes.empty()) {
        const auto sent = from.Write(bytes);
        if (!sent) {
          problem = sent.error().text;
          break;
        }
        bytes.remove_prefix(*sent);
        if (*sent > 0) idle = 0;
      } else {
        (void)from.Read(buffer);  // sends what is left
      }
      const auto got = to.Read(buffer);
      if (!got) {
        problem = got.error().text;
        break;
      }
      received.append(buffer, 0, *got);
      if (*got > 0) idle = 0;
    }
    return received;
  }

  std::unique_ptr<ByteStream> client, server;
  std::string problem;
};

std::string Sample(size_t size) {
  std::string bytes(size, '\0');
  for (size_t i = 0; i < size; ++i) bytes[i] = static_cast<char>(i * i >> 3);
  return bytes;
}

TEST(TlsStream, CarriesBytesBothWays) {
  Connection connection({"job", Secret("the secret")});
  for (const size_t size : {size_t{1}, size_t{16'385}, size_t{3'000'000}}) {
    const std::string bytes = Sample(size);
    EXPECT_TRUE(connection.Pass(bytes, *connection.client, *connection.server) == bytes) << size;
    EXPECT_TRUE(connection.Pass(bytes, *connection.server, *connection.client) == bytes) << size;
  }
  EXPECT_EQ(connection.problem, "");
  EXPECT_EQ(connection.server->key_name(), "job");
}

TEST(TlsStream, OtherKeys_GetNothing) {
  for (SharedKey key :
       {SharedKey{"job", Secret("a guess")}, SharedKey{"other", Secret("the secret")}}) {
    Connection connection(std::move(key));
    EXPECT_EQ(connection.Pass("hello", *connection.client, *connection.server), "");
    EXPECT_THAT(connection.problem, HasSubstr("cannot be encrypted"));
    EXPECT_EQ(connection.server->key_name(), "");
  }
}

// A server that has a certificate, which it has made itself, but not the key.
struct Impostor {
  explicit Impostor(Descriptor end) : socket(std::move(end)) {
    X509_set_version(certificate, X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1);
    X509_gmtime_adj(X509_getm_notBefore(certificate), 0);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
    X509_set_pubkey(certificate, key);
    X509_sign(certificate, key, EVP_sha256());
    EXPECT_EQ(SSL_CTX_use_certificate(context, certificate), 1);
    EXPECT_EQ(SSL_CTX_use_PrivateKey(context, key), 1);
    ssl = SSL_new(context);
    SSL_set_fd(ssl, socket.get());
    SSL_set_accept_state(ssl);
  }
  ~Impostor() {
    SSL_free(ssl);
    X509_free(certificate);
    EVP_PKEY_free(key);
    SSL_CTX_free(context);
  }
  Descriptor socket;
  SSL_CTX* const context = SSL_CTX_new(TLS_server_method());
  EVP_PKEY* const key = EVP_EC_gen("P-256");
  X509* const certificate = X509_new();
  SSL* ssl = nullptr;
};

TEST(TlsStream, Certificate_DoesNotReplaceTheKey) {
  auto ends = Pair();
  const auto client = std::move(*TlsClient(std::move(ends[0]), {"job", Secret("the secret")}));
  const Impostor server(std::move(ends[1]));
  std::array<char, 100> received;
  int got = 0;
  Result<size_t> sent = 0;
  for (int round = 0; round < 10 && sent && got <= 0; ++round) {
    sent = client->Write("for the right server");
    got = SSL_read(server.ssl, received.data(), received.size());
  }
  EXPECT_LE(got, 0) << "it has received the text";
  EXPECT_FALSE(sent.has_value());
}

// Returns the key exchange group of a connection to a server that allows only `groups`.
int GroupAgreedWith(const char* groups) {
  auto ends = Pair();
  const auto client = std::move(*TlsClient(std::move(ends[0]), {"job", Secret("the secret")}));
  const Impostor server(std::move(ends[1]));
  SSL_set_psk_server_callback(server.ssl, [](SSL*, const char*, unsigned char* secret, unsigned) {
    const std::string_view text = "the secret";
    std::ranges::copy(text, secret);
    return static_cast<unsigned>(text.size());
  });
  if (SSL_set1_groups_list(server.ssl, groups) != 1) return NID_undef;
  char received = 0;
  for (int round = 0; round < 10 && received == 0 && client->Write("x"); ++round)
    SSL_read(server.ssl, &received, 1);
  EXPECT_EQ(received, 'x') << groups;
  return static_cast<int>(SSL_get_negotiated_group(server.ssl));
}

TEST(TlsStream, KeyExchange_IsTheCheapestThatTheServerAllows) {
  const bool has_post_quantum = GroupAgreedWith("X25519MLKEM768") != NID_undef;
  EXPECT_TRUE(has_post_quantum || GroupAgreedWith("P-384:X25519") == NID_X25519);
  EXPECT_EQ(GroupAgreedWith("P-384"), NID_secp384r1);
}

TEST(TlsStream, Bytes_AreNotReadableOnTheWay) {
  auto client = Pair(), server = Pair();
  const int taps[] = {client[1].get(), server[1].get()};
  Connection connection({"job", Secret("the secret")},
                        {std::move(client[0]), std::move(server[0])});
  const std::string text = "for the other side only";
  std::string seen, received;
  std::array<char, 10'000> buffer;
  for (int round = 0; round < 20 && received.size() < text.size(); ++round) {
    if (received.empty()) (void)connection.client->Write(text);
    for (int side = 0; side < 2; ++side) {
      const ssize_t got = ::recv(taps[side], buffer.data(), buffer.size(), 0);
      if (got <= 0) continue;
      seen.append(buffer.data(), static_cast<size_t>(got));
      ASSERT_EQ(::send(taps[1 - side], buffer.data(), static_cast<size_t>(got), 0), got);
    }
    if (const auto got = connection.server->Read(buffer)) received.append(buffer.data(), *got);
  }
  EXPECT_THAT(received, testing::StartsWith(text));
  EXPECT_EQ(seen.find("other"), std::string::npos);
}

}  // namespace
}  // namespace mr::net
