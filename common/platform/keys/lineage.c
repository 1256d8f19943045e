#include "common/platform/keys/lineage.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/mem.h"

void lineage_init(struct lineage *lineage, const struct genesis *genesis)
{
    *lineage = (struct lineage){.epochs = mem_new(1, sizeof(*lineage->epochs)), .n = 1};
    lineage->epochs->set = genesis->set;
    for (uint32_t i = 0; i < genesis->n_validators; i++)
        lineage->epochs->ids[i] = member_of_card(&genesis->cards[i]).card;
}

void lineage_release(struct lineage *lineage)
{
    for (uint32_t i = 0; i < lineage->n; i++)
        json_decref(lineage->epochs[i].proof);
    free(lineage->epochs);
    *lineage = (struct lineage){.n = 0};
}

static void append(struct lineage *lineage, const struct epoch_proof *proof, struct span bytes)
{
    struct lineage_epoch next = {.proof = json_of_span_hex(bytes),
                                 .height = epoch_proof_height(proof),
                                 .is_recovery = proof->kind == EPOCH_PROOF_RECOVERY};

    epoch_proof_set(&lineage->epochs[lineage->n - 1].set, proof, &next.set);
    for (uint32_t i = 0; i < proof->next.n; i++)
        next.ids[i] = proof->next.list[i].card;
    lineage->epochs = mem_resize(lineage->epochs, (lineage->n + 1) * sizeof(next));
    lineage->epochs[lineage->n++] = next;
}

bool lineage_add(struct lineage *lineage, struct span proof)
{
    struct epoch_proof *read = mem_new(1, sizeof(*read));
    bool is_next = epoch_proof_decode(proof, read) == CERT_OK &&
                   epoch_proof_verify(&lineage->epochs[lineage->n - 1].set, read) == CERT_OK;

    if (is_next)
        append(lineage, read, proof);
    free(read);
    return is_next;
}

void lineage_read(struct lineage *lineage, const json_t *proofs)
{
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    bool is_good = true;

    for (size_t i = 0; is_good && i < json_array_size(proofs); i++) {
        const json_t *hex = json_array_get(proofs, i);
        size_t size = json_string_length(hex) / 2;
        is_good = size <= EPOCH_PROOF_BYTES_MAX && json_hex(hex, size, bytes) &&
                  lineage_add(lineage, span_of(bytes, size));
    }
    free(bytes);
}

uint64_t lineage_newest(const struct lineage *lineage)
{
    return lineage->epochs[lineage->n - 1].set.epoch;
}

const struct lineage_epoch *lineage_find(const struct lineage *lineage, uint64_t epoch)
{
    for (uint32_t i = 0; i < lineage->n; i++)
        if (lineage->epochs[i].set.epoch == epoch)
            return &lineage->epochs[i];
    return nullptr;
}

bool lineage_is_named(const struct lineage_epoch *epoch, uint64_t validator, const char *id)
{
    struct hash digest = card_digest(span_of(id, strlen(id)));

    return validator < epoch->set.n && hash_eq(&digest, &epoch->ids[validator]);
}

json_t *lineage_proofs(const struct lineage *lineage, uint64_t epoch, uint32_t n_skipped)
{
    json_t *proofs = json_array();

    for (uint64_t i = 1ull + n_skipped; i < lineage->n && lineage->epochs[i].set.epoch <= epoch;
         i++)
        json_array_append(proofs, lineage->epochs[i].proof);
    return proofs;
}
