#include "common/socket/tls_stream.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>

#include <algorithm>
#include <utility>

#include "common/base/logging.h"
#include "common/base/openssl_file.h"
#include "common/base/shared_library.h"
#include "common/base/strings.h"

namespace mr::net {
namespace {

// The one for pre-shared keys, unless the callbacks below name another.
constexpr const char* kCipher = "TLS_AES_128_GCM_SHA256";
// All key exchange groups of RFC 8446.
constexpr const char* kGroups =
    "X25519:P-256:X448:P-384:P-521:ffdhe2048:ffdhe3072:ffdhe4096:ffdhe6144:ffdhe8192";
// Encrypted bytes that wait for the socket, and bytes that are received at once. A record has only
// 16 KiB, so without these buffers each one would cost a system call.
constexpr size_t kBatchBytes = 256u << 10;

// Some calls below are macros of OpenSSL that expand to these functions.
struct OpenSslTls : SharedLibrary {
  OpenSslTls() : SharedLibrary(kOpenSslFile) {}
  MR_IMPORT(BIO_clear_flags);
  MR_IMPORT(BIO_get_data);
  MR_IMPORT(BIO_get_new_index);
  MR_IMPORT(BIO_meth_new);
  MR_IMPORT(BIO_meth_set_ctrl);
  MR_IMPORT(BIO_meth_set_read);
  MR_IMPORT(BIO_meth_set_write);
  MR_IMPORT(BIO_new);
  MR_IMPORT(BIO_set_data);
  MR_IMPORT(BIO_set_flags);
  MR_IMPORT(BIO_set_init);
  MR_IMPORT(ERR_clear_error);
  MR_IMPORT(ERR_peek_error);
  MR_IMPORT(ERR_reason_error_string);
  MR_IMPORT(SSL_CTX_ctrl);
  MR_IMPORT(SSL_CTX_new);
  MR_IMPORT(SSL_CTX_set_ciphersuites);
  MR_IMPORT(SSL_CTX_set_num_tickets);
  MR_IMPORT(SSL_ctrl);
  MR_IMPORT(SSL_free);
  MR_IMPORT(SSL_free_buffers);
  MR_IMPORT(SSL_get_error);
  MR_IMPORT(SSL_get_ex_data);
  MR_IMPORT(SSL_has_pending);
  MR_IMPORT(SSL_is_init_finished);
  MR_IMPORT(SSL_new);
  MR_IMPORT(SSL_read_ex);
  MR_IMPORT(SSL_session_reused);
  MR_IMPORT(SSL_set_accept_state);
  MR_IMPORT(SSL_set_bio);
  MR_IMPORT(SSL_set_connect_state);
  MR_IMPORT(SSL_set_default_read_buffer_len);
  MR_IMPORT(SSL_set_ex_data);
  MR_IMPORT(SSL_set_psk_client_callback);
  MR_IMPORT(SSL_set_psk_server_callback);
  MR_IMPORT(SSL_set_read_ahead);
  MR_IMPORT(SSL_set_verify);
  MR_IMPORT(SSL_write_ex);
  MR_IMPORT(TLS_method);
};

const OpenSslTls& Ssl() {
  static const auto* const library = new OpenSslTls;  // streams may be in use during exit
  return *library;
}

// The library's reason for the last error of this thread.
std::string Reason() {
  const char* const text = Ssl().ERR_reason_error_string(Ssl().ERR_peek_error());
  Ssl().ERR_clear_error();
  return text == nullptr ? "the other side has closed the connection" : text;
}

// The library would reset every slot of its queue, even if there is no error.
void ClearTlsErrors() {
  if (Ssl().ERR_peek_error() != 0) Ssl().ERR_clear_error();
}

struct FreeSsl {
  void operator()(SSL* ssl) const { Ssl().SSL_free(ssl); }
};

// A host's configuration may put P-384 first, which makes a handshake several times as expensive.
// Only clients change the order, so a server still asks for another group if its host forbids
// X25519. A library with a post-quantum group keeps its order, as does one that lacks these groups.
void OfferCheapGroupFirst(SSL_CTX* context, SSL* client) {
  static const bool has_post_quantum = [context] {
    const std::unique_ptr<SSL, FreeSsl> probe(Ssl().SSL_new(context));
    return probe == nullptr || Ssl().SSL_set1_groups_list(probe.get(), "X25519MLKEM768") == 1;
  }();
  if (!has_post_quantum) Ssl().SSL_set1_groups_list(client, kGroups);
}

class Tls final : public ByteStream {
 public:
  Tls(Descriptor socket, SharedKey key, const FindSecret* find)
      : ByteStream(std::move(socket)), key_(std::move(key)), find_(find) {}

  Status Start();

  Result<size_t> Read(std::span<char> place) override;
  Result<size_t> Write(std::string_view bytes) override;
  void Rest() override;
  std::string_view key_name() const override { return IsOpen() ? key_.name : std::string_view(); }

 private:
  // Both sides have proved that they have the key.
  bool IsOpen() const {
    return Ssl().SSL_is_init_finished(ssl_.get()) == 1 && Ssl().SSL_session_reused(ssl_.get()) == 1;
  }
  // Sends what is encrypted. Returns whether nothing is left.
  Result<bool> Flush();
  // After a call of the library that has moved nothing.
  Result<size_t> Pause(int result);

  static SSL_CTX* Context();
  static const BIO_METHOD* Transport();
  static unsigned UseKey(SSL* ssl, const char* hint, char* name, unsigned name_max,
                         unsigned char* secret, unsigned secret_max);
  static unsigned FindKey(SSL* ssl, const char* name, unsigned char* secret, unsigned secret_max);
  static Tls& Of(const SSL* ssl) { return *static_cast<Tls*>(Ssl().SSL_get_ex_data(ssl, 0)); }

  SharedKey key_;                 // a server's is empty until the client has named one
  const FindSecret* const find_;  // null: a client
  std::unique_ptr<SSL, FreeSsl> ssl_;
  std::string encrypted_;  // waits for the socket
  size_t sent_ = 0;        // of these bytes
};

// ---- what the library calls ---------------------------------------------------------------------

// The library's own transport writes record by record, and raises SIGPIPE.
const BIO_METHOD* Tls::Transport() {
  static BIO_METHOD* const method = [] {
    BIO_METHOD* const made =
        Ssl().BIO_meth_new(Ssl().BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "mr");
    Ssl().BIO_meth_set_write(made, [](BIO* bio, const char* bytes, int size) {
      static_cast<Tls*>(Ssl().BIO_get_data(bio))
          ->encrypted_.append(bytes, static_cast<size_t>(size));
      return size;
    });
    Ssl().BIO_meth_set_read(made, [](BIO* bio, char* place, int size) {
      Ssl().BIO_clear_retry_flags(bio);
      const auto got =
          static_cast<Tls*>(Ssl().BIO_get_data(bio))->Receive({place, static_cast<size_t>(size)});
      if (!got) return 0;
      if (*got == 0) Ssl().BIO_set_retry_read(bio);
      return *got == 0 ? -1 : static_cast<int>(*got);
    });
    Ssl().BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) -> long {
      return command == BIO_CTRL_FLUSH ? 1 : 0;
    });
    return made;
  }();
  return method;
}

// Both return the size of the secret. 0: there is none, so the handshake fails, because there are
// no certificates either.
unsigned Tls::UseKey(SSL* ssl, const char* /*hint*/, char* name, unsigned name_max,
                     unsigned char* secret, unsigned secret_max) {
  const SharedKey& key = Of(ssl).key_;
  const std::string_view text = key.secret.text();
  if (key.name.size() >= name_max || text.size() > secret_max) return 0;
  *std::copy(key.name.begin(), key.name.end(), name) = '\0';
  std::copy(text.begin(), text.end(), secret);
  return static_cast<unsigned>(text.size());
}

unsigned Tls::FindKey(SSL* ssl, const char* name, unsigned char* secret, unsigned secret_max) {
  Tls& stream = Of(ssl);
  const std::optional<Secret> found = (*stream.find_)(name);
  if (!found || found->text().size() > secret_max) return 0;
  stream.key_.name = name;
  const std::string_view text = found->text();
  std::copy(text.begin(), text.end(), secret);
  return static_cast<unsigned>(text.size());
}

// Both sides share it, because everything that differs belongs to a connection. Null if the library
// lacks something.
SSL_CTX* Tls::Context() {
  static SSL_CTX* const context = []() -> SSL_CTX* {
    SSL_CTX* const made = Ssl().SSL_CTX_new(Ssl().TLS_method());
    if (made == nullptr || Ssl().SSL_CTX_set_min_proto_version(made, TLS1_3_VERSION) != 1 ||
        Ssl().SSL_CTX_set_ciphersuites(made, kCipher) != 1)
      return nullptr;
    Ssl().SSL_CTX_set_num_tickets(made, 0);
    Ssl().SSL_CTX_set_session_cache_mode(made, SSL_SESS_CACHE_OFF);
    return made;
  }();
  return context;
}

// ---- streams ------------------------------------------------------------------------------------

Status Tls::Start() {
  MR_RETURN_IF_ERROR(LoadTls());
  ssl_.reset(Context() == nullptr ? nullptr : Ssl().SSL_new(Context()));
  BIO* const transport = ssl_ == nullptr ? nullptr : Ssl().BIO_new(Transport());
  if (transport == nullptr)
    return Fail(ErrorCode::kUnsupported, StrCat("cannot encrypt connections: ", Reason()));
  Ssl().BIO_set_data(transport, this);
  Ssl().BIO_set_init(transport, 1);
  Ssl().SSL_set_bio(ssl_.get(), transport, transport);
  Ssl().SSL_set_ex_data(ssl_.get(), 0, this);
  Ssl().SSL_set_read_ahead(ssl_.get(), 1);
  if (find_ != nullptr) {
    Ssl().SSL_set_psk_server_callback(ssl_.get(), &FindKey);
    Ssl().SSL_set_accept_state(ssl_.get());
    Ssl().SSL_set_mode(ssl_.get(), SSL_MODE_RELEASE_BUFFERS);  // a server has many idle peers
  } else {
    Ssl().SSL_set_psk_client_callback(ssl_.get(), &UseKey);
    Ssl().SSL_set_connect_state(ssl_.get());
    OfferCheapGroupFirst(Context(), ssl_.get());
    // A server without the key could offer a certificate. There is none that this side trusts.
    Ssl().SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, nullptr);
    Ssl().SSL_set_default_read_buffer_len(ssl_.get(), kBatchBytes);
  }
  return {};
}

Result<bool> Tls::Flush() {
  while (sent_ < encrypted_.size()) {
    MR_ASSIGN_OR_RETURN(const size_t sent, Send(std::string_view(encrypted_).substr(sent_)));
    if (sent == 0) return false;
    sent_ += sent;
  }
  encrypted_.clear();
  sent_ = 0;
  return true;
}

Result<size_t> Tls::Pause(int result) {
  const int error = Ssl().SSL_get_error(ssl_.get(), result);
  const std::string reason = error == SSL_ERROR_WANT_READ ? "" : Reason();
  // Also after an error: the other side should learn the reason.
  const auto flushed = Flush();
  if (error == SSL_ERROR_SSL)
    return Fail(ErrorCode::kPermission, StrCat("the connection cannot be encrypted: ", reason));
  if (error != SSL_ERROR_WANT_READ) return Fail(ErrorCode::kUnavailable, reason);
  MR_RETURN_IF_ERROR(flushed);
  return WaitFor(*flushed ? POLLIN : POLLIN | POLLOUT);
}

Result<size_t> Tls::Read(std::span<char> place) {
  size_t done = 0;
  int result = 1;
  ClearTlsErrors();
  while (done < place.size()) {
    size_t got = 0;
    result = Ssl().SSL_read_ex(ssl_.get(), place.data() + done, place.size() - done, &got);
    if (result != 1) break;
    done += got;
  }
  // After an error, the next call reports it.
  return done > 0 ? Result<size_t>(done) : Pause(result);
}

Result<size_t> Tls::Write(std::string_view bytes) {
  size_t done = 0;
  for (;;) {
    MR_ASSIGN_OR_RETURN(const bool flushed, Flush());
    if (!flushed || done == bytes.size()) return done;
    const std::string_view batch = bytes.substr(done, kBatchBytes);
    ClearTlsErrors();
    size_t taken = 0;
    const int result = Ssl().SSL_write_ex(ssl_.get(), batch.data(), batch.size(), &taken);
    if (result != 1) return Pause(result);
    if (!IsOpen()) return Fail(ErrorCode::kPermission, "the other side does not have the key");
    done += taken;
  }
}

void Tls::Rest() {
  if (encrypted_.empty()) encrypted_.shrink_to_fit();
  // Some versions of the library would also free a record that is partly read (CVE-2024-4741).
  if (find_ == nullptr && Ssl().SSL_has_pending(ssl_.get()) == 0)
    Ssl().SSL_free_buffers(ssl_.get());
}

Result<std::unique_ptr<ByteStream>> StartTls(Descriptor socket, SharedKey key,
                                             const FindSecret* find) {
  auto stream = std::make_unique<Tls>(std::move(socket), std::move(key), find);
  MR_RETURN_IF_ERROR(stream->Start());
  return stream;
}

}  // namespace

Status LoadTls() {
  if (Ssl().problem().empty()) return {};
  return Fail(ErrorCode::kUnsupported, StrCat("cannot encrypt connections: ", Ssl().problem(),
                                              ". Install OpenSSL (Debian package libssl3)"));
}

Result<std::unique_ptr<ByteStream>> TlsClient(Descriptor socket, SharedKey key) {
  return StartTls(std::move(socket), std::move(key), nullptr);
}

Result<std::unique_ptr<ByteStream>> TlsServer(Descriptor socket, const FindSecret& find) {
  return StartTls(std::move(socket), {}, &find);
}

}  // namespace mr::net
