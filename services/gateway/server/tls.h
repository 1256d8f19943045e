/*
 * tls - the gateway's certificate, and the certificates of its clients.
 *
 * A reload reads a new one. Connections keep the one they began with, so it counts its references.
 */
#ifndef APM2_GATEWAY_TLS_H
#define APM2_GATEWAY_TLS_H

#include <gnutls/gnutls.h>

#include "common/platform/keys/client_authorities.h"
#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

/* Keys are exchanged on elliptic curves only. A client could otherwise choose a finite field in
 * which its one handshake takes a tenth of a second. */
#define TLS_PRIORITIES "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-GROUP-DH-ALL:-DHE-RSA:-RSA"

struct tls;

/* It has one reference. CONFIG. */
[[nodiscard]] enum apm_err tls_read(const char *certificate_path, const char *key_path,
                                    struct tls **ret_tls, struct error_detail *ret_detail);
void tls_unref(struct tls **tls);

/* Before the handshake. Returns a new reference, which has to outlive the session. */
struct tls *tls_serve(struct tls *tls, gnutls_session_t session, bool asks_for_certificate);
bool tls_is_established(gnutls_session_t session);

/* In Unix time. The expiry is that of the certificate, or of its issuer's if that is earlier. */
int64_t tls_start_s(const struct tls *tls);
int64_t tls_expiry_s(const struct tls *tls);

/* The certificate is for this name or address. */
bool tls_names_host(const struct tls *tls, const char *host);

enum tls_client { TLS_CLIENT_NONE, TLS_CLIENT_EXPIRED, TLS_CLIENT_SHOWN };

/* The handshake has proven that the client holds the certificate's key. Its issuer is not checked.
 */
enum tls_client tls_client_fingerprint(gnutls_session_t session, struct hash *ret_fingerprint,
                                       uint64_t *ret_expires_ms);

/* Borrowed from the session. A longer chain is cut short. */
struct client_chain tls_client_chain(gnutls_session_t session);

#endif
