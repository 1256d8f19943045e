/*
 * raw_curve - CurveZMQ on a bare TCP connection, for what libzmq would not send: messages that
 * never end, keys that are none.
 *
 * The descriptor stays the caller's.
 */
#ifndef APM2_TESTS_RAW_CURVE_H
#define APM2_TESTS_RAW_CURVE_H

#include <stdbool.h>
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

/* One part of a message. False: cut off. */
bool raw_curve_send(struct raw_curve *curve, const uint8_t *part, size_t size, bool is_last);

#endif
