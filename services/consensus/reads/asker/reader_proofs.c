#include "services/consensus/reads/asker/reader_proofs.h"

#include <sodium.h>

#include "common/pure/cert/cert.h"
#include "common/pure/event/reader.h"

static_assert(sizeof(struct slot_seed) == crypto_shorthash_KEYBYTES, "the seed is a hash's key");

static struct reader_proof *place_of(struct reader_proofs *proofs, const struct key *connection)
{
    uint64_t hash;

    (void)crypto_shorthash((uint8_t *)&hash, connection->b, sizeof(connection->b),
                           proofs->seed.bytes);
    return &proofs->list[hash % READER_PROOFS_MAX];
}

bool reader_proofs_check(struct reader_proofs *proofs, const struct key *connection,
                         const struct key *actor, const struct sig *signature)
{
    struct reader_proof *proof = place_of(proofs, connection);
    uint8_t statement[READER_BYTES];

    if (key_eq(&proof->connection, connection))
        return proof->is_good && key_eq(&proof->actor, actor);
    reader_statement(&proofs->chain, connection, statement);
    *proof = (struct reader_proof){
        .connection = *connection,
        .actor = *actor,
        .is_good = sig_check_ed25519(actor, span_of(statement, sizeof(statement)), signature),
    };
    return proof->is_good;
}
