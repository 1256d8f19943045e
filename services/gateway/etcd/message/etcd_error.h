/*
 * etcd_error - the errors of the etcd API. Clients match etcd's texts, so those are exact.
 *
 * Pure.
 */
#ifndef APM2_GATEWAY_ETCD_ERROR_H
#define APM2_GATEWAY_ETCD_ERROR_H

/* X(NAME, gRPC code, HTTP status, text). The detail of an error follows a text that ends with a
 * blank. Otherwise it is sent beside the text, as "hint". */
#define ETCD_ERRORS(X)                                                                             \
    X(OK, 0, 200, "")                                                                              \
    X(MALFORMED, 3, 400, "apm2: bad request: ")                                                    \
    X(EMPTY_KEY, 3, 400, "etcdserver: key is not provided")                                        \
    X(KEY_NOT_FOUND, 3, 400, "etcdserver: key not found")                                          \
    X(VALUE_PROVIDED, 3, 400, "etcdserver: value is provided")                                     \
    X(LEASE_PROVIDED, 3, 400, "etcdserver: lease is provided")                                     \
    X(TOO_MANY_OPS, 3, 400, "etcdserver: too many operations in txn request")                      \
    X(DUPLICATE_KEY, 3, 400, "etcdserver: duplicate key given in txn request")                     \
    X(FUTURE_REVISION, 11, 400, "etcdserver: mvcc: required revision is a future revision")        \
    X(COMPACTED, 11, 400, "etcdserver: mvcc: required revision has been compacted")                \
    X(NOT_ELECTED, 2, 500, "election: not leader")                                                 \
    X(NOBODY_ELECTED, 2, 500, "election: no leader")                                               \
    X(NO_LEADER_KEY, 2, 500, "\"leader\" field must be provided")                                  \
    X(NO_SPACE, 8, 429, "etcdserver: mvcc: database space exceeded")                               \
    X(LEASE_NOT_FOUND, 5, 404, "etcdserver: requested lease not found")                            \
    X(LEASE_EXISTS, 9, 412, "etcdserver: lease already exists")                                    \
    X(TTL_TOO_LARGE, 11, 400, "etcdserver: too large lease TTL")                                   \
    X(LOCK_WITHOUT_LEASE, 2, 500, "etcdserver: requested lease not found")                         \
    X(LOCK_WITHOUT_KEY, 2, 500, "etcdserver: key is not provided")                                 \
    X(LOCK_EXPIRED, 2, 500, "mutex: session is expired")                                           \
    X(AUTH_FAILED, 3, 400, "etcdserver: authentication failed, invalid user ID or password")       \
    X(AUTH_NOT_ENABLED, 9, 412, "etcdserver: authentication is not enabled")                       \
    X(NO_USER, 16, 401, "etcdserver: user name is empty")                                          \
    X(INVALID_TOKEN, 16, 401, "etcdserver: invalid auth token")                                    \
    X(LARGE_TOKEN, 16, 401, "apm2: too large: ")                                                   \
    X(DENIED, 7, 403, "etcdserver: permission denied")                                             \
    X(TOO_LARGE, 3, 413, "etcdserver: request is too large")                                       \
    X(TOO_MANY_REQUESTS, 8, 429, "etcdserver: too many requests")                                  \
    X(NO_ROUTE, 5, 404, "Not Found")                                                               \
    X(WRONG_METHOD, 12, 405, "Method Not Allowed")                                                 \
    X(NO_LEADER, 14, 503, "etcdserver: no leader")                                                 \
    X(UNAVAILABLE, 14, 503, "apm2: unavailable: ")                                                 \
    /* The Go client repeats a call that may write only after this text. */                        \
    X(NOT_BEGUN, 14, 503, "there is no connection available")                                      \
    X(UNDECIDED, 14, 503, "etcdserver: request timed out")                                         \
    X(GRANT_ENDED, 14, 503, "apm2: the lease ended before its grant was confirmed")                \
    X(TOO_LATE, 14, 503, "apm2: the write came too late; check the clock of the gateway")          \
    X(OLD_RULES, 9, 412, "apm2: ")                                                                 \
    X(ANSWER_TOO_LARGE, 12, 501, "apm2: unimplemented: an answer this large; use \"limit\"")       \
    X(UNIMPLEMENTED, 12, 501, "apm2: unimplemented: ")

#define ETCD_ERROR_ENUM(NAME, code, status, text) ETCD_##NAME,
enum etcd_error_kind { ETCD_ERRORS(ETCD_ERROR_ENUM) };
#undef ETCD_ERROR_ENUM

struct etcd_error {
    enum etcd_error_kind kind;
    char detail[384];
};

struct etcd_error_row {
    unsigned code, status;
    const char *text;
};

const struct etcd_error_row *etcd_error_row(enum etcd_error_kind kind);

struct etcd_error_text {
    char text[512];
    const char *hint; /* the error's detail, unless it is in the text */
};

struct etcd_error_text etcd_error_text(const struct etcd_error *error);

/* Both return false. */
bool etcd_error_set(struct etcd_error *ret_error, enum etcd_error_kind kind);
bool etcd_error_explain(struct etcd_error *ret_error, enum etcd_error_kind kind, const char *format,
                        ...) __attribute__((format(printf, 3, 4)));

/* What a failure of libapm2 with this name means for any call. A name that is not known here is
 * ETCD_UNAVAILABLE, which a client never takes for a "no". */
enum etcd_error_kind etcd_error_of_name(const char *name);

/* Whether a read or a watch that has failed so may succeed if it is merely repeated. */
bool etcd_error_is_passing(const char *name);

#endif
