/*
 * observation_proof - shows an outsider that entries were in the anchored state of the
 * observations.
 *
 * The file has the proof of the anchor's record, and for each entry a Merkle path within its bucket
 * and one from the bucket to the anchor's `state`. A complete proof also has the entry that counts
 * the entries of its set or counter.
 */
#ifndef APM2_PROOF_OBSERVATION_PROOF_H
#define APM2_PROOF_OBSERVATION_PROOF_H

#include "common/platform/proof/proof.h"
#include "common/pure/observe/entry.h"

#define OBSERVATION_PROOF_FORMAT "apm2-observation-proof/1"
#define OBSERVATION_PROOF_COMPLETE_FORMAT "apm2-observation-proof/2"

/* The entries of one proof, which may be checked page by page. */
struct observation_check {
    struct hash state;
    uint64_t anchor, time_ms;
    struct entry_key prefix; /* of all keys; the caller may set it */
    struct entry_key last;
    uint64_t n_entries, n_expected; /* the second is set by observation_check_size */
    uint64_t increases, decreases;
    bool has_parts; /* some entries belong to a set or a counter */
    bool has_several_kinds;
};

/* Takes a valid proof's report. False: it is not about an anchor. */
bool observation_check_begin(const json_t *of_anchor, struct observation_check *ret_check);
/* Checks the member "size", and narrows the prefix to its set or counter. */
enum proof_verdict observation_check_size(struct observation_check *check, const json_t *size);
/* Appends what the entries say to `proven`, unless that is nullptr. */
enum proof_verdict observation_check_entries(struct observation_check *check, const json_t *entries,
                                             json_t *proven);

/* The file's text, from that of the record's proof. With `size` it is a complete proof. Free it
 * with free(). */
char *observation_proof_text(const char *anchor, json_t *entries, json_t *size);
bool observation_proof_has_format(const json_t *file);
/* Takes the report about the member "anchor" of the file, and returns that about the whole. `rules`
 * are those of the epoch that has signed it. */
json_t *observation_proof_report(const json_t *file, json_t *of_anchor, uint64_t rules);

#endif
