/*
 * raw_curve - CurveZMQ on a bare TCP connection, for what libzmq would not send: messages that
 * never end, keys that are none.
 *
 * The descriptor stays the caller's.
 */
#ifndef APM2_TESTS_RAW_CURVE_H
#define APM2_TESTS_RAW_CURVE_H

#include <stddef.h>
#include <stdint.h>

#include "common/pure/base/ids.h"

#define RAW_CURVE_MORE_BYTES_MAX 64u

struct raw_curve {
    int fd;
    uint64_t nonce;
    struct span more;   /* properties in its INITIATE, beside the socket's type */
    uint8_t shared[32]; /* between both ends' short-lived keys */
};

/* False: the other end does not admit us. A DEALER with a key drawn here. */
bool raw_curve_connect(int fd, const uint8_t server[32], struct raw_curve *ret_curve);
/* With a key of the caller's. */
bool raw_curve_connect_as(int fd, const uint8_t server[32], const uint8_t secret[32],
                          struct raw_curve *ret_curve);
/* Only the handshake, with these bytes behind the socket's type: RAW_CURVE_MORE_BYTES_MAX at most.
 */
bool raw_curve_connect_talkative(int fd, const uint8_t server[32], const uint8_t secret[32],
                                 struct span more);

/* The server's side: welcomes a client with a short-lived key of small order, 32 zero bytes. True:
 * the client has read it, and has answered or hung up. */
bool raw_curve_welcome_zero(int fd, const uint8_t secret[32]);

/* The server's side without any key: skips WELCOME, and seals READY with 32 zero bytes. True: the
 * client took that for a handshake and sent a message. */
bool raw_curve_ready_zero(int fd);

/* ZMTP's flags, 1 for "more" and 4 for "command"; and CURVE's, 1 and 2. We send none. */
struct raw_flags {
    uint8_t outer, inner;
};

/* One frame. False: cut off. */
bool raw_curve_send(struct raw_curve *curve, struct span part, struct raw_flags flags);
/* So many bytes of a frame that has a few more. */
bool raw_curve_begin(const struct raw_curve *curve, size_t size);
/* Waits as long as the descriptor does. True: the other end closed or reset the connection. */
bool raw_curve_is_closed(const struct raw_curve *curve);

#endif
