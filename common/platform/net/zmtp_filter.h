/*
 * zmtp_filter - whether the bytes of a connection keep to the part of ZMTP that we speak.
 *
 * That is: a greeting for version 3 and CURVE, the two commands of the other end's handshake in
 * their order, and then messages of one part. libzmq checks what is inside the frames. Pure; the
 * format is that of ZeroMQ's RFC 23 and 26.
 */
#ifndef APM2_ZMTP_FILTER_H
#define APM2_ZMTP_FILTER_H

#include "common/pure/base/ids.h"

/* An INITIATE is the largest, with about 300. */
#define ZMTP_COMMAND_BYTES_MAX 512u

enum zmtp_field { ZMTP_GREETING, ZMTP_FLAGS, ZMTP_SIZE, ZMTP_NAME, ZMTP_BODY, ZMTP_REFUSED };

/* All zero for a new connection. */
struct zmtp_filter {
    uint64_t body_bytes; /* still to come in this frame */
    enum zmtp_field field;
    uint8_t at; /* in the greeting or the name; in the size, how many of its bytes are to come */
    uint8_t n_commands;
};

/* The next bytes, split anywhere. False: these or earlier ones are not allowed. */
bool zmtp_filter_allows(struct zmtp_filter *filter, struct span bytes);

#endif
