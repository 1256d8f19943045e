#include "services/cli/ops/ledger/backup_offsite.h"

#include <stdio.h>
#include <time.h>

#include "common/platform/ledger/file/ledger_watch.h"
#include "common/platform/os/clock.h"
#include "common/platform/service/copy_note.h"
#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/ledger/copy_command.h"

struct copying {
    struct conf *conf;
    bool is_only_new;
    struct copy_note note;
    struct ledger_watch backup;
    struct backup_offsite *result;
};

/* "n1-20270105T153100Z.db" */
static void name_copy(struct copying *copying)
{
    const time_t made_s = (time_t)(copying->backup.made_ms / 1000);
    char when[24] = "";
    struct tm utc;

    if (gmtime_r(&made_s, &utc) != nullptr)
        (void)strftime(when, sizeof(when), "%Y%m%dT%H%M%SZ", &utc);
    (void)snprintf(copying->result->name, sizeof(copying->result->name), "%s-%s.db",
                   conf_str(copying->conf, SETTING_node), when);
}

/* The beginning of the file tells that. */
static bool is_copied(const struct copying *copying)
{
    return ledger_watch_is_reading(&copying->backup) &&
           backup_copy_judge(copying->note.copy,
                             ledger_reader_source(copying->backup.reader)->time_ms,
                             clock_wall_ms()) == BACKUP_COPY_DONE;
}

/* The export has verified the blocks. Reading the file to its signature shows that it still holds
 * exactly those, and needs no database. */
static enum apm_err check_and_run(struct copying *copying, struct command_error *error)
{
    const char *path = copying->result->path;
    const struct ledger_error *flaw = &copying->backup.error;
    struct error_detail detail = {""};

    ledger_watch_read(&copying->backup, CLOCK_NEVER);
    if (flaw->err != APM_OK) {
        (void)command_fail(error, flaw->err, "%s is of no use: %s", path, flaw->message);
        command_hint(error, "apm2 ledger export %s", path);
        return flaw->err;
    }
    name_copy(copying);
    const enum apm_err err = copy_command_run(copying->conf, copying->result->name, &detail);
    if (err == APM_OK)
        return APM_OK;
    (void)command_fail(error, err, "%s", detail.text);
    command_hint(error, "see what it has printed, and the command at %-s",
                 conf_origin(copying->conf, SETTING_backup_command));
    return err;
}

/* The failure of the copy matters more than that of its note. */
static enum apm_err note_result(struct copying *copying, enum apm_err result,
                                struct command_error *error)
{
    struct copy_note *note = &copying->note;
    struct error_detail detail = {""};

    note->copy.has_failed = result != APM_OK;
    if (result == APM_OK)
        note->copy.copied_ms = copying->backup.made_ms;
    (void)snprintf(note->failure, sizeof(note->failure), "%.255s",
                   result != APM_OK ? error->message : "");
    const enum apm_err err = copy_note_write(copying->conf, note, &detail);
    if (result != APM_OK || err == APM_OK)
        return result;
    return command_fail(error, err, "the backup was copied, but the node cannot know that: %s",
                        detail.text);
}

static enum apm_err copy(struct copying *copying, struct command_error *error)
{
    const char *path = copying->result->path;
    struct genesis *genesis = nullptr;

    copying->note = copy_note_read(copying->conf);
    const enum apm_err err = node_conf_genesis(copying->conf, &genesis, error);
    if (err != APM_OK)
        return err;
    (void)ledger_watch_look(&copying->backup, path, &genesis->chain, clock_mono_ms());
    genesis_destroy(&genesis);
    if (copying->backup.error.err == APM_ERR_NOT_FOUND) {
        (void)command_fail(error, APM_ERR_NOT_FOUND, "there is no backup at %s", path);
        command_hint(error, "apm2 ledger export %s, or correct the setting backup", path);
        return APM_ERR_NOT_FOUND;
    }
    if (copying->is_only_new && is_copied(copying))
        return APM_OK;
    return note_result(copying, check_and_run(copying, error), error);
}

/* The note of an earlier command would keep its alerts alive. */
static enum apm_err copy_nothing(const struct copying *copying, struct command_error *error)
{
    struct error_detail detail = {""};
    const enum apm_err err =
        copy_note_write(copying->conf, &(struct copy_note){.copy.is_wanted = false}, &detail);

    if (err != APM_OK)
        return command_fail(error, err, "%s", detail.text);
    if (copying->is_only_new)
        return APM_OK;
    (void)command_fail(error, APM_ERR_CONFIG, "backup_command is not set, so nothing is copied");
    command_hint(error, "apm2 help ledger copy-backup");
    return APM_ERR_CONFIG;
}

enum apm_err backup_offsite_copy(const struct target *target, bool is_only_new,
                                 struct backup_offsite *ret_copy, struct command_error *ret_error)
{
    struct copying copying = {.is_only_new = is_only_new, .result = ret_copy};

    if (node_conf_read(target, &copying.conf, ret_error) != APM_OK)
        return ret_error->err;
    ret_copy->name[0] = 0;
    (void)snprintf(ret_copy->path, sizeof(ret_copy->path), "%s",
                   conf_str(copying.conf, SETTING_backup));
    const enum apm_err err = conf_str(copying.conf, SETTING_backup_command)[0] != 0
                                 ? copy(&copying, ret_error)
                                 : copy_nothing(&copying, ret_error);
    ledger_watch_release(&copying.backup);
    conf_destroy(&copying.conf);
    return err;
}
