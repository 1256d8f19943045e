/*
 * hostile_links - a hostile validator's connections to the others.
 *
 * What fails ends the program.
 */
#ifndef APM2_HOSTILE_LINKS_H
#define APM2_HOSTILE_LINKS_H

#include "common/platform/keys/keygen.h"
#include "common/platform/keys/membership.h"

struct hostile {
    struct genesis *genesis;
    struct membership_view known;
    const struct membership *members; /* of `known` */
    struct sign_pair pair;
    struct curve_pair curve;
    uint32_t self;
    void *zmq;
    void *dealers[VALIDATORS_MAX]; /* nullptr: ourselves */
    uint64_t seq;                  /* the next rank nobody used */
};

[[noreturn]] void die(const char *what);

/* Genesis, the validators of the epoch that validators.json beside it names, and its own keys. */
void take_keys(struct hostile *hostile, char *genesis_file, const char *key_file);
void connect_all(struct hostile *hostile, const char *key_file);
/* After what was sent has gone. */
void disconnect(struct hostile *hostile);

void send_to(struct hostile *hostile, uint32_t to, struct span frame);
void send_all(struct hostile *hostile, struct span frame);

#endif
