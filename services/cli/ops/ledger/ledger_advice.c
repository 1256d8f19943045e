#include "services/cli/ops/ledger/ledger_advice.h"

#include "common/platform/db/db.h"

static const char *hint_of(enum ledger_cause cause)
{
    switch (cause) {
    case LEDGER_CAUSE_NO_ANSWER:
        return "apm2 doctor looks at the database";
    case LEDGER_CAUSE_READ_REFUSED:
        return "apm2 db migrate; if that changes nothing, " DB_NEW_DATABASE;
    case LEDGER_CAUSE_TABLE_DROPPED:
        return DB_NEW_DATABASE;
    case LEDGER_CAUSE_REPAIR_RUNS:
        return "wait until that has ended, then: apm2 ledger verify-chain";
    case LEDGER_CAUSE_NO_NAMESPACE:
        return "apm2 namespace list";
    case LEDGER_CAUSE_OTHER_CHAIN:
        return "correct the setting `genesis` or `database`: apm2 config show";
    case LEDGER_CAUSE_TARGET_KEPT:
        return "name another file, or replace this one with --yes";
    case LEDGER_CAUSE_TARGET_BUSY:
        return "wait until that has ended, or name another file";
    case LEDGER_CAUSE_ARCHIVE_FOLDER:
        return "name the folder that the node's ledger_archive names: apm2 config show";
    case LEDGER_CAUSE_ARCHIVE_FILE:
    case LEDGER_CAUSE_OTHER:
        break;
    }
    return "";
}

enum apm_err ledger_advise(enum apm_err err, const struct ledger_error *why,
                           struct command_error *ret_error)
{
    if (err == APM_OK || why->err == APM_OK)
        return err;
    (void)command_fail(ret_error, why->err, "%s", why->message);
    command_hint(ret_error, "%-s", hint_of(why->cause));
    return err;
}
