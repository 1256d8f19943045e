#include "services/cli/ops/ledger/ledger_verify.h"

#include "common/platform/ledger/scan/ledger_pages.h"
#include "common/platform/ledger/verify/verify_epoch.h"
#include "common/platform/ledger/verify/verify_keep.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/ledger/ledger_advice.h"
#include "services/cli/ops/ledger/own_node.h"
#include "services/cli/ops/ledger/verify_height.h"

constexpr unsigned PROGRESS_BLOCKS = 500;
void ledger_verify_progress(uint64_t height, uint64_t tip)
{
    if (tell_is_watched() && height % PROGRESS_BLOCKS == 0)
        tell_progress("%llu of %llu blocks", (unsigned long long)height, (unsigned long long)tip);
}

static void add_fault(void *context, const struct archive_fault *fault)
{
#define FAULT_TEXT(name, text) text,
    static const char *const kinds[] = {ARCHIVE_FAULTS(FAULT_TEXT)};
#undef FAULT_TEXT
    struct archive_report *report = context;
    const char *slash = strrchr(fault->path, '/');

    json_array_append_new(report->faults,
                          json_pack("{s:s, s:I, s:I, s:s, s:s}", "kind", kinds[fault->kind],
                                    "first_height", (json_int_t)fault->first, "last_height",
                                    (json_int_t)fault->last, "file",
                                    slash != nullptr ? slash + 1 : "", "message", fault->text));
}

/* In this user's cache: $XDG_CACHE_HOME/apm2, or ~/.cache/apm2. */
static void open_keep(struct verify_keep *keep, const struct hash *chain, const char *node,
                      bool is_new)
{
    char dir[VERIFY_KEEP_DIR_BYTES];
    const bool is_known =
        cluster_files_user_dir("XDG_CACHE_HOME", ".cache", "apm2", dir, sizeof(dir));

    verify_keep_open(keep, is_known ? dir : "", chain, node, is_new);
}

constexpr unsigned ASK_MS = 2000;

/* `height` is the first bad one, or the last that was checked. */
static void note_result(const struct cluster_node *node, bool is_damaged, uint64_t height)
{
    json_t *answer = nullptr;
    json_t *args = json_pack("{s:b,s:I}", "damaged", is_damaged, "height", (json_int_t)height);
    const struct question question = {.verb = "verified", .args = args, .timeout_ms = ASK_MS};
    struct command_error ignored = {0};

    if (ask_one(node, &question, &answer, &ignored) == APM_OK)
        json_decref(answer);
    json_decref(args);
}

static enum apm_err check_chain(const struct own_node *own, const struct verify_request *request,
                                struct ledger_scan *scan, struct verified *verified,
                                struct ledger_error *why)
{
    struct verify_keep keep;
    /* A part of the records, or somebody else's database, is checked from the beginning. */
    const bool is_whole = own->target.space == nullptr && request->from_db == nullptr;
    const struct verify_plan plan = {.genesis = own->genesis,
                                     .scan = scan,
                                     .space = own->target.space,
                                     .keep = is_whole ? &keep : nullptr,
                                     .progress = ledger_verify_progress};
    const struct verify_archive archive = {own->genesis, request->archive,
                                           scan,         ledger_verify_progress,
                                           add_fault,    &verified->archive};

    open_keep(&keep, &own->genesis->chain, own->node.name, request->is_only_new);
    enum apm_err err = ledger_scan_floor_height(scan, &verified->floor, why);
    if (err == APM_OK)
        err = verify_chain(&plan, &verified->totals, &verified->finding, why);
    if (err == APM_OK && request->archive != nullptr) {
        verified->archive.faults = json_array();
        err = verify_archive(&archive, &verified->archive.totals, why);
    }
    if (tell_is_watched())
        tell_progress("%s", "");
    return err;
}

static enum apm_err check_database(const struct own_node *own, const struct verify_request *request,
                                   struct verified *verified, struct command_error *error)
{
    const bool is_own = request->from_db == nullptr;
    struct ledger_scan *scan = nullptr;
    struct ledger_error why = {0};

    enum apm_err err = request->is_only_new ? APM_OK : ledger_pages_check(&own->database, &why);
    if (err == APM_OK && is_own)
        err = verify_height_await_executed(&own->node, &own->database, &(uint64_t){0}, error);
    if (err == APM_OK)
        err = ledger_scan_open(&own->database, &scan, &why);
    if (err == APM_OK)
        err = verify_blame(check_chain(own, request, scan, verified, &why), own->genesis,
                           &own->database, &why);
    ledger_scan_close(&scan);
    err = ledger_advise(err, &why, error);
    if (err == APM_OK && is_own)
        err = verify_height(&own->node, &own->database, &verified->finding, &verified->executed,
                            error);

    /* Damage counts wherever it was found, and a good result only if everything was checked. */
    if (is_own && (err == APM_ERR_CORRUPT || err == APM_ERR_DB_DAMAGED))
        note_result(&own->node, true, verified->finding.height);
    else if (is_own && err == APM_OK && own->target.space == nullptr && !request->is_only_new)
        note_result(&own->node, false, verified->totals.height);
    return err;
}

enum apm_err ledger_verify(const struct target *target, const struct verify_request *request,
                           struct verified *ret_verified, struct command_error *ret_error)
{
    struct own_node own;

    *ret_verified = (struct verified){};
    enum apm_err err = own_node_open(target, "apm2-verify-chain", &own, ret_error);
    if (request->from_db != nullptr) {
        own.database.conninfo = request->from_db;
        own.database.owned_by = nullptr;
    }
    memcpy(ret_verified->node, own.node.name, sizeof(ret_verified->node));
    if (err == APM_OK)
        err = check_database(&own, request, ret_verified, ret_error);
    own_node_close(&own);
    return err;
}

enum apm_err ledger_verify_backup(const struct target *target, const char *path,
                                  struct ledger_import_report *ret_found,
                                  struct command_error *ret_error)
{
    struct ledger_error fault = {0};
    struct own_node own;

    enum apm_err err = own_node_open(target, "apm2-verify-chain", &own, ret_error);
    const struct ledger_import plan = {
        .path = path, .genesis = own.genesis, .database = &own.database};
    if (err == APM_OK && (err = ledger_check(&plan, ret_found, &fault)) != APM_OK)
        (void)command_fail(ret_error, err, "%s: %s", path, fault.message);
    own_node_close(&own);
    return err;
}
