/*
 * reader_proofs - which connection of the client port has proved to be which actor's.
 *
 * A signature is checked once per connection, good or bad: whoever wants another one checked has
 * to shake hands again. An entry that was pushed out by another connection is only checked anew.
 * The place of an entry is a seeded hash, so that nobody can choose whom he pushes out.
 */
#ifndef APM2_READER_PROOFS_H
#define APM2_READER_PROOFS_H

#include "common/pure/base/slot_index.h"

/* A few times the connections that a client port holds. */
#define READER_PROOFS_MAX 2048u

struct reader_proof {
    struct key connection; /* its CURVE key */
    struct key actor;
    bool is_good;
};

struct reader_proofs {
    struct slot_seed seed;
    struct hash chain;
    struct reader_proof list[READER_PROOFS_MAX];
};

/* Does this signature prove that the connection belongs to the actor? */
bool reader_proofs_check(struct reader_proofs *proofs, const struct key *connection,
                         const struct key *actor, const struct sig *signature);

#endif
