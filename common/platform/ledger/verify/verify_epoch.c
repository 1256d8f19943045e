#include "common/platform/ledger/verify/verify_epoch.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"
#include "common/pure/governance/rules.h"

uint64_t verify_epoch_of(const struct ledger_row *row)
{
    struct wire_header header;

    return wire_header_of(row->proposal, &header) ? header.rank.epoch : 0;
}

static const char *find_fault(const struct epoch_proof *proof, const struct epoch_root *root,
                              const struct validator_set *set)
{
    enum cert_verdict verdict = epoch_proof_verify(set, proof);

    if (verdict != CERT_OK)
        return cert_verdict_text(verdict);
    if (root == nullptr)
        return nullptr;
    struct hash named = epoch_proof_root(proof);
    if (!hash_eq(&named, &root->block) || epoch_proof_height(proof) != root->height)
        return "its proof names another block";
    if (proof->kind == EPOCH_PROOF_RECOVERY &&
        !hash_eq(&proof->recovery.state_root, &root->state_root))
        return "T0 signed another state than the block has";
    return nullptr;
}

enum apm_err verify_epoch(struct ledger_scan *scan, const struct epoch_root *root,
                          struct validator_set *set, struct epoch_step *ret_step,
                          struct ledger_error *ret_error)
{
    struct epoch_proof *proof = mem_new(1, sizeof(*proof));
    uint8_t *bytes = mem_new(1, EPOCH_PROOF_BYTES_MAX);
    const char *fault = nullptr;
    size_t size = 0;
    enum apm_err err = ledger_scan_epoch_after(scan, set->epoch, bytes, &size, ret_error);

    *ret_step = (struct epoch_step){.epoch = set->epoch + 1};
    if (err == APM_OK && (epoch_proof_decode(span_of(bytes, size), proof) != CERT_OK ||
                          proof->kind == EPOCH_PROOF_NONE))
        fault = cert_verdict_text(CERT_MALFORMED);
    else if (err == APM_OK && root != nullptr && epoch_proof_height(proof) > root->height)
        err = APM_ERR_NOT_FOUND;
    else if (err == APM_OK)
        fault = find_fault(proof, root, set);
    if (fault != nullptr) {
        (void)snprintf(ret_step->fault, sizeof(ret_step->fault), "%s", fault);
        err = APM_ERR_CORRUPT;
    } else if (err == APM_OK) {
        struct validator_set next;
        epoch_proof_set(set, proof, &next);
        *set = next;
        ret_step->epoch = next.epoch;
        ret_step->height = epoch_proof_height(proof);
        ret_step->is_recovery = proof->kind == EPOCH_PROOF_RECOVERY;
    }
    free(bytes);
    free(proof);
    return err;
}

enum apm_err verify_rules_version(uint64_t rules, struct ledger_error *ret_error)
{
    if (rules <= rules_known)
        return APM_OK;
    return ledger_fail(ret_error, APM_ERR_PROGRAM_TOO_OLD,
                       "this program is too old: it knows the rules up to version %llu, and the "
                       "ledger follows version %llu",
                       (unsigned long long)rules_known, (unsigned long long)rules);
}

enum apm_err verify_rules(const struct genesis *genesis, struct ledger_scan *scan,
                          struct ledger_error *ret_error)
{
    struct validator_set set = genesis->set;
    struct epoch_step step;
    uint64_t tip = 0, rules = set.rules;
    enum apm_err err = ledger_scan_tip_height(scan, &tip, ret_error);

    while (err == APM_OK && (err = verify_epoch(scan, nullptr, &set, &step, ret_error)) == APM_OK)
        if (step.height < tip)
            rules = set.rules;
    /* A damaged proof is for verify_chain to report. */
    if (err != APM_ERR_NOT_FOUND && err != APM_ERR_CORRUPT)
        return err;
    return verify_rules_version(rules, ret_error);
}

/* Table `chain` and the newest block have to agree, so that damage is not taken for this. */
static enum apm_err check_genesis(const struct genesis *genesis, struct ledger_scan *scan,
                                  struct ledger_error *error)
{
    static const struct db_statement newest = {
        .sql = "SELECT chain, proposal FROM status_v1 JOIN block_v1 USING (height)"};
    struct db_rows *rows = nullptr;
    struct wire_proposal proposal;
    enum apm_err err = ledger_scan_ask(scan, (struct db_query){.statement = &newest}, &rows, error);

    if (err != APM_OK || db_rows_n(rows) == 0) {
        db_console_free_rows(&rows);
        return err;
    }
    const struct hash stored = db_get_hash(rows, 0, 0);
    struct wire_header header = {.chain = stored}; /* a pruned block may have no body */
    const bool is_damaged =
        wire_decode_as(WIRE_proposal, db_get_bytes(rows, 0, 1), &proposal) == WIRE_OK &&
        wire_decode_as(WIRE_header, proposal.header, &header) != WIRE_OK;
    db_console_free_rows(&rows);
    if (is_damaged || hash_is_zero(&stored) || !hash_eq(&header.chain, &stored) ||
        hash_eq(&stored, &genesis->chain))
        return APM_OK;
    (void)ledger_fail(
        error, APM_ERR_GENESIS,
        "the genesis file is that of chain %.16s, but the database holds the ledger of chain %.16s",
        hash_to_text(&genesis->chain).text, hash_to_text(&stored).text);
    error->cause = LEDGER_CAUSE_OTHER_CHAIN;
    return APM_ERR_GENESIS;
}

enum apm_err verify_rules_at(const struct genesis *genesis, const struct db_console_setup *database,
                             struct ledger_error *ret_error)
{
    struct ledger_scan *scan = nullptr;
    enum apm_err err = ledger_scan_open(database, &scan, ret_error);

    if (err == APM_OK)
        err = verify_rules(genesis, scan, ret_error);
    if (err == APM_OK)
        err = check_genesis(genesis, scan, ret_error);
    ledger_scan_close(&scan);
    return err;
}

enum apm_err verify_blame(enum apm_err err, const struct genesis *genesis,
                          const struct db_console_setup *database, struct ledger_error *error)
{
    struct ledger_error why = {0};

    if ((err != APM_ERR_CORRUPT && err != APM_ERR_REJECTED) ||
        verify_rules_at(genesis, database, &why) != APM_ERR_GENESIS)
        return err;
    *error = why;
    return APM_ERR_GENESIS;
}

bool verify_is_cut(const struct genesis *genesis, struct ledger_scan *scan,
                   const struct ledger_source *backup, struct epoch_step *ret_step)
{
    struct validator_set set = genesis->set;
    struct ledger_error ignored = {0};

    while (verify_epoch(scan, nullptr, &set, ret_step, &ignored) == APM_OK)
        if (ret_step->is_recovery && ret_step->epoch > backup->epoch &&
            ret_step->height < backup->height)
            return true;
    return false;
}
