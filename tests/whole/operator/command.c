/* Runs one command on a node's host, and stands in for what it needs of apm2d. */
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/keys/keyfile.h"
#include "common/platform/os/file.h"
#include "services/cli/ops/cluster/session.h"
#include "services/cli/ops/cluster/watcher_client.h"
#include "tests/whole/operator/operator.h"
#include "tests/whole/system/disk.h"
#include "tests/whole/system/wrap.h"

/* ---- files ---- */

static void copy_to(const struct site *host, const char *path)
{
    struct buf text;

    MUST(file_read(path, (size_t)64 * KIB, &text) == APM_OK);
    disk_put(host->host->disk, path, buf_str(&text));
    buf_release(&text);
}

static void give(const struct site *host, struct phrase path, struct given_files *files)
{
    MUST(files->n < N_ELEMENTS(files->list));
    copy_to(host, path.text);
    files->paths[files->n] = path;
    files->list[files->n] = files->paths[files->n].text;
    files->n++;
}

void give_key(const struct site *host, const struct sign_pair *pair, struct given_files *files)
{
    const struct phrase path = phrase("/%s.pem", hex_of(&pair->public_key, 8).text);

    MUST(access(path.text, F_OK) == 0 ||
         keyfile_write_sign(path.text, pair, nullptr, nullptr) == APM_OK);
    give(host, path, files);
}

void give_t0_keys(const struct site *host, struct given_files *files)
{
    const uint32_t first = draw(0, T0_KEYS - 1);

    for (uint32_t i = 0; i < T0_THRESHOLD; i++)
        give_key(host, &run.t0[(first + i) % T0_KEYS], files);
}

void give_card(const struct site *host, const struct card *card, struct given_files *files)
{
    const struct phrase path = phrase("/%s.card.json", hex_of(&card->instance, 8).text);

    MUST(access(path.text, F_OK) == 0 || card_write(path.text, card, nullptr) == APM_OK);
    give(host, path, files);
}

/* ---- commands ---- */

struct site *command_draw_host(const struct site *except)
{
    const uint32_t first = draw(0, run.n_sites - 1);

    for (uint32_t i = 0; i < run.n_sites; i++) {
        struct site *site = &run.sites[(first + i) % run.n_sites];
        if (site != except && !site->is_removed && !site->is_faulty)
            return site;
    }
    return nullptr;
}

static void hear(enum telling kind, const char *text)
{
    trace("apm2: %s", text);
}

static enum apm_err consent(const char *what, struct command_error *ret_error)
{
    trace("apm2: %s. Go on? yes", what);
    return APM_OK;
}

struct command {
    operation *operate;
    void *request;
    enum apm_err err;
    struct command_error error;
};

static void *command_main(void *argument)
{
    struct command *command = argument;
    const struct target target = {.cluster = CLUSTER_HOST, .key = KEY_PATH};

    listener_set(&(struct listener){.hear = hear, .consent = consent});
    command_forget_sessions();
    command->err = command->operate(&target, command->request, &command->error);
    sessions_end();
    _exit(0);
}

enum apm_err command_run(const struct site *host, const char *name, operation *operate,
                         void *request)
{
    struct command command = {operate, request, .err = APM_ERR_CLOSED};

    copy_to(host, KEY_PATH);
    if (disk_find(host->host->disk, ".") == nullptr) /* the working directory */
        (void)disk_create(host->host->disk, ".", S_IFDIR | 0700);
    trace("COMMAND on %s: %s", host->host->name, name);
    if (!host->host->is_off)
        run_to_its_end(process_new(host->host), command_main, &command);
    trace("%s: %s %s", name, apm_err_name(command.err),
          command.err != APM_OK ? command.error.message : "");
    trace_count(phrase("command %s", name).text, apm_err_name(command.err));
    if (command.err == APM_ERR_DENIED)
        violation("true answers", "%s is denied to an operator with all rights: %s", name,
                  command.error.message);
    return command.err;
}

WRAP(enum apm_err, cluster_others, const struct cluster *cluster, struct cluster *ret_others,
     struct command_error *ret_error)
{
    situation("a command turns from its own node to the others", true);
    return real_cluster_others(cluster, ret_others, ret_error);
}

/* The simulated supervisor restarts services, and says nothing about them. */
WRAP(enum apm_err, watcher_request, const char *dir, const char *verb, const json_t *args,
     json_t **ret_state, struct command_error *ret_error)
{
    if (strcmp(verb, "restart") != 0)
        return command_fail(ret_error, APM_ERR_UNREACHABLE, "apm2d does not answer");
    site_signal(site_of(this_host()), SIGTERM);
    return APM_OK;
}
