/*
 * evidence_file - evidence as a file to hand on: one line of JSON made from the record.
 *
 * Beside the record it holds the proofs that lead from genesis to the record's epoch. Every member
 * follows from these, so a reader makes the file anew and compares the members: a changed, added or
 * missing one is found, and the layout does not matter. For people and jq it names what the record
 * says.
 */
#ifndef APM2_CLI_EVIDENCE_FILE_H
#define APM2_CLI_EVIDENCE_FILE_H

#include <jansson.h>

#include "common/platform/keys/genesis.h"
#include "common/platform/os/buf.h"
#include "common/pure/evidence/evidence.h"
#include "services/cli/ops/base/target.h"

#define EVIDENCE_FILE_BYTES_MAX (64u * MIB)

/* Asks the node for the proofs that lead to an epoch, and adds them to `body` as "epochs". */
[[nodiscard]] enum apm_err evidence_add_epochs(const struct target *target, uint64_t epoch,
                                               json_t *body, struct command_error *ret_error);

/* From a row with its "record" and "epochs". False: the record is none. `text` is initialised by
 * the caller. */
bool evidence_file_write(const json_t *row, struct buf *text);

struct evidence_file {
    struct wire_evidence evidence; /* borrows from `record` */
    struct evidence_bytes record;
    char validator_id[ID_BYTES_MAX + 1]; /* "": the accused has another id than the file says */
    bool is_intact;                      /* its members are those that its record makes */
};

/* MALFORMED also when no record is in it. */
enum evidence_verdict evidence_file_check(const json_t *json, const struct genesis *genesis,
                                          struct evidence_file *ret_file);

/* What `byzantine-evidence list` saved: rows, each with its record. */
struct evidence_list {
    uint32_t n;
    uint32_t n_proven;
    uint32_t n_sighted;  /* accuse nobody: only who saw it knows */
    const char *bad_id;  /* of the first row that proves something else than it says; NULL: none */
    const char *bad_why; /* both borrowed from the rows and from constants */
};

/* False: the text is no such list. */
bool evidence_list_check(const json_t *list, const struct genesis *genesis,
                         struct evidence_list *ret_list);

#endif
