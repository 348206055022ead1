// The file name of the OpenSSL library that matches the headers of this build.
#pragma once

#include <openssl/crypto.h>

namespace mr {

// libssl depends on libcrypto, so the functions of both are found through it.
#ifdef OPENSSL_SHLIB_VERSION
constexpr const char* kOpenSslFile = "libssl.so." OPENSSL_MSTR(OPENSSL_SHLIB_VERSION);
#else  // before OpenSSL 3
constexpr const char* kOpenSslFile = "libssl.so." SHLIB_VERSION_NUMBER;
#endif

}  // namespace mr
