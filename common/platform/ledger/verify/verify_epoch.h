/*
 * verify_epoch - from one validator set to the next, by the proof that a node has stored, and
 * whether this program knows the rules of those epochs.
 */
#ifndef APM2_VERIFY_EPOCH_H
#define APM2_VERIFY_EPOCH_H

#include "common/platform/keys/genesis.h"
#include "common/platform/ledger/file/ledger_file.h"
#include "common/platform/ledger/scan/ledger_scan.h"
#include "common/pure/cert/epoch_proof.h"

/* The block that the next epoch has to begin on. */
struct epoch_root {
    uint64_t height;
    struct hash block;
    struct hash state_root;
};

struct epoch_step {
    uint64_t epoch;
    uint64_t height;  /* of the block that it begins on */
    bool is_recovery; /* T0 began it, not the validators before */
    char fault[128];  /* CORRUPT: why it does not hold */
};

/* Of a block whose bytes are not checked yet; 0: they are malformed. */
uint64_t verify_epoch_of(const struct ledger_row *row);

/* Takes `set` to the next epoch. NOT_FOUND: none that begins on this block is stored. Without a
 * `root` it may begin on any. */
[[nodiscard]] enum apm_err verify_epoch(struct ledger_scan *scan, const struct epoch_root *root,
                                        struct validator_set *set, struct epoch_step *ret_step,
                                        struct ledger_error *ret_error);

/* PROGRAM_TOO_OLD: the ledger has blocks under rules that this program does not know (EPOCH 8), so
 * it cannot judge them. Only proofs that hold count, so damage never looks like newer rules. A
 * ledger that ends where newer rules begin is fine. Otherwise APM_OK, or an error of the database.
 */
[[nodiscard]] enum apm_err verify_rules(const struct genesis *genesis, struct ledger_scan *scan,
                                        struct ledger_error *ret_error);
/* The same on a connection of its own. GENESIS: the database holds another cluster's ledger. */
[[nodiscard]] enum apm_err verify_rules_at(const struct genesis *genesis,
                                           const struct db_console_setup *database,
                                           struct ledger_error *ret_error);
/* The same for the newest version that some blocks follow. */
[[nodiscard]] enum apm_err verify_rules_version(uint64_t rules, struct ledger_error *ret_error);

/* Returns `err`, or GENESIS with its own message if a wrong genesis file explains the failure. */
[[nodiscard]] enum apm_err verify_blame(enum apm_err err, const struct genesis *genesis,
                                        const struct db_console_setup *database,
                                        struct ledger_error *error);

/* Whether a recovery that the database knows has cut the last blocks of this backup. The step is
 * then that recovery. */
bool verify_is_cut(const struct genesis *genesis, struct ledger_scan *scan,
                   const struct ledger_source *backup, struct epoch_step *ret_step);

#endif
