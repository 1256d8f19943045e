/* The files that say which clusters there are, and what may be thrown away. */
#include "tests/support/unit.h"

#include <fcntl.h>
#include <pty.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/keys/genesis.h"
#include "services/cli/line/confirm.h"
#include "services/cli/ops/cluster/contexts.h"
#include "services/cli/ops/dev/dev_create.h"
#include "services/cli/ops/dev/dev_ports.h"
#include "services/cli/ops/keys/key_file.h"

static char dir[64];
static struct command_error error;

static void setup(void)
{
    (void)snprintf(dir, sizeof(dir), "/tmp/apm2-test-cluster-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    ck_assert_int_eq(setenv("XDG_CONFIG_HOME", dir, 1), 0);
    ck_assert_int_eq(setenv("XDG_STATE_HOME", dir, 1), 0);
    (void)unsetenv("APM2_CLUSTER");
}

static void teardown(void)
{
    char command[128];
    (void)snprintf(command, sizeof(command), "rm -r %s", dir);
    ck_assert_int_eq(system(command), 0);
}

static struct cluster a_cluster(const char *name)
{
    struct cluster cluster = {.n = 2, .name = "", .net = "127.0.10"};
    (void)snprintf(cluster.name, sizeof(cluster.name), "%s", name);
    (void)snprintf(cluster.dir, sizeof(cluster.dir), "%s/%s", dir, name);
    (void)snprintf(cluster.genesis, sizeof(cluster.genesis), "%s/%s/genesis.json", dir, name);
    for (uint32_t i = 0; i < cluster.n; i++) {
        (void)snprintf(cluster.nodes[i].name, sizeof(cluster.nodes[i].name), "n%u", i + 1);
        (void)snprintf(cluster.nodes[i].address, sizeof(cluster.nodes[i].address), "127.0.10.%u",
                       i + 1);
    }
    ck_assert_int_eq(mkdir(cluster.dir, 0700), 0);
    ck_assert_int_eq(cluster_write(&cluster, &error), APM_OK);
    return cluster;
}

START_TEST(what_is_written_is_read)
{
    struct cluster cluster = a_cluster("one"), got;
    ck_assert_int_eq(cluster_read(cluster.dir, &got, &error), APM_OK);
    ck_assert_str_eq(got.name, "one");
    ck_assert_str_eq(got.genesis, cluster.genesis);
    ck_assert_str_eq(got.postgres_user, "");
    ck_assert_uint_eq(got.n, 2);
    ck_assert_str_eq(got.nodes[1].address, "127.0.10.2");
    ck_assert_uint_eq(cluster_index_of(&got, "n2"), 1);
    ck_assert_uint_eq(cluster_index_of(&got, "n3"), got.n);
    ck_assert_int_eq(cluster_no_node(&got, "n3", &error), APM_ERR_USAGE);
    ck_assert_str_eq(error.message, "no node \"n3\" in cluster one; there are n1, n2");
}
END_TEST

START_TEST(a_broken_file_is_named)
{
    struct cluster cluster = a_cluster("one"), got;
    char path[CLUSTER_PATH_MAX + 16];
    (void)snprintf(path, sizeof(path), "%s/cluster.json", cluster.dir);
    ck_assert_int_eq(truncate(path, 20), 0);
    ck_assert_int_eq(cluster_read(cluster.dir, &got, &error), APM_ERR_CONFIG);
    ck_assert_ptr_nonnull(strstr(error.message, path));
}
END_TEST

/* A test's cluster does not take over, unless nothing else is there. */
START_TEST(the_current_context_stays)
{
    struct cluster one = a_cluster("one"), two = a_cluster("two");
    char found[CLUSTER_PATH_MAX], path[CLUSTER_PATH_MAX + 16];
    ck_assert(contexts_note(one.name, one.dir, false));
    ck_assert(!contexts_note(two.name, two.dir, false));
    ck_assert(contexts_current(found));
    ck_assert_str_eq(found, one.dir);
    ck_assert(cluster_files_find("two", found));
    ck_assert_str_eq(found, two.dir);
    ck_assert(!cluster_files_find("three", found));

    (void)snprintf(path, sizeof(path), "%s/cluster.json", one.dir);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert(contexts_note(two.name, two.dir, false));
    ck_assert(contexts_note(one.name, one.dir, true));
}
END_TEST

START_TEST(a_cluster_is_found_by_name_directory_and_default)
{
    struct cluster one = a_cluster("one"), two = a_cluster("two"), got;
    ck_assert(contexts_note(one.name, one.dir, true));
    ck_assert(!contexts_note(two.name, two.dir, false));
    struct target target = {0};
    ck_assert_int_eq(cluster_open(&target, &got, &error), APM_OK);
    ck_assert_str_eq(got.name, "one");
    target.cluster = "two";
    ck_assert_int_eq(cluster_open(&target, &got, &error), APM_OK);
    ck_assert_str_eq(got.name, "two");
    target.cluster = one.dir;
    ck_assert_int_eq(cluster_open(&target, &got, &error), APM_OK);
    ck_assert_str_eq(got.name, "one");
    target.cluster = "nobody";
    ck_assert_int_eq(cluster_open(&target, &got, &error), APM_ERR_NOT_FOUND);
    ck_assert(error.hint[0] != 0);
}
END_TEST

static void write_contexts(const char *mode, const char *text)
{
    char path[256];
    (void)snprintf(path, sizeof(path), "%s/apm2/contexts.json", getenv("XDG_CONFIG_HOME"));
    FILE *file = fopen(path, mode);
    ck_assert(file != nullptr && fputs(text, file) >= 0 && fclose(file) == 0);
}

START_TEST(an_edited_contexts_file_is_read_or_named_and_never_lost)
{
    struct cluster one = a_cluster("one"), got;
    struct target target = {.cluster = "mine"};
    char found[CLUSTER_PATH_MAX];
    ck_assert(contexts_note(one.name, one.dir, true));

    write_contexts("w", "\xef\xbb\xbf{\"clusters\": {\"mine\": \"/mine\"}\r\n");
    ck_assert_int_eq(cluster_open(&target, &got, &error), APM_ERR_NOT_FOUND);
    ck_assert_msg(strstr(error.message, "contexts.json: not JSON") != nullptr, "%s", error.message);
    ck_assert(!contexts_note(one.name, one.dir, true));
    write_contexts("a", "}");
    ck_assert(cluster_files_find("mine", found));
    ck_assert_str_eq(found, "/mine");
}
END_TEST

static void put(const char *name, bool is_dir)
{
    char path[192];
    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    ck_assert_int_eq(is_dir ? mkdir(path, 0700) : mknod(path, S_IFREG | 0600, 0), 0);
}

START_TEST(only_our_own_is_removed)
{
    put("cluster.json", false);
    put("n1", true);
    put("n1/anything", false);
    put("letters.txt", false);
    ck_assert_int_eq(dev_remove(dir, &error), APM_ERR_USAGE);
    ck_assert_ptr_nonnull(strstr(error.message, "letters.txt"));
    char path[192];
    (void)snprintf(path, sizeof(path), "%s/n1/anything", dir);
    ck_assert_int_eq(access(path, F_OK), 0);

    (void)snprintf(path, sizeof(path), "%s/letters.txt", dir);
    ck_assert_int_eq(unlink(path), 0);
    ck_assert_int_eq(dev_remove(dir, &error), APM_OK);
    ck_assert_int_eq(rmdir(dir), 0);
    ck_assert_int_eq(dev_remove(dir, &error), APM_OK); /* nothing there: nothing to do */
    ck_assert_int_eq(mkdir(dir, 0700), 0);
}
END_TEST

/* A link in our place leads elsewhere: the link goes, what it points to stays. */
START_TEST(links_are_not_followed)
{
    char link[192], kept[192];
    put("n2", true);
    put("n2/kept", false);
    (void)snprintf(kept, sizeof(kept), "%s/n2", dir);
    char inner[128];
    (void)snprintf(inner, sizeof(inner), "%s/n9", dir);
    ck_assert_int_eq(mkdir(inner, 0700), 0);
    (void)snprintf(link, sizeof(link), "%s/n1", inner);
    ck_assert_int_eq(symlink(kept, link), 0);
    ck_assert_int_eq(dev_remove(inner, &error), APM_OK);
    (void)snprintf(kept, sizeof(kept), "%s/n2/kept", dir);
    ck_assert_int_eq(access(kept, F_OK), 0);
}
END_TEST

START_TEST(a_half_made_cluster_holds_no_data)
{
    ck_assert(!dev_holds_data(dir));
    put("genesis.json", false);
    put("n1", true);
    ck_assert(!dev_holds_data(dir));
    put("apm2d.log", false);
    ck_assert(dev_holds_data(dir));
}
END_TEST

/* The standard streams become a terminal on which `typed` was typed. False: a bare chroot
 * has no pseudo-terminals, and without one there is nobody to ask. */
static bool sit_at_a_terminal(const char *typed)
{
    int ours = -1, theirs = -1;
    if (openpty(&ours, &theirs, nullptr, nullptr, nullptr) != 0)
        return false;
    ck_assert_int_ge(dup2(theirs, STDIN_FILENO), 0);
    ck_assert_int_ge(dup2(theirs, STDERR_FILENO), 0);
    ck_assert_int_eq(write(ours, typed, strlen(typed)), (ssize_t)strlen(typed));
    return true;
}

static const struct answer {
    const char *typed; /* nullptr = no terminal */
    bool yes, json;
    enum apm_err want;
} answers[] = {
    {nullptr, false, false, APM_ERR_USAGE}, {nullptr, false, true, APM_ERR_USAGE},
    {nullptr, true, false, APM_OK},         {"y\n", false, false, APM_OK},
    {"yes\n", false, false, APM_OK},        {"n\n", false, false, APM_ERR_FAILED},
    {"\n", false, false, APM_ERR_FAILED},   {"yesterday\n", false, false, APM_ERR_FAILED},
    {"y\n", false, true, APM_ERR_USAGE},    {"n\n", true, false, APM_OK},
};

START_TEST(destruction_is_asked_for)
{
    const struct answer *row = &answers[_i];
    struct invocation invocation = {0};
    invocation.option[OPTION_yes] = row->yes ? "" : nullptr;
    invocation.option[OPTION_json] = row->json ? "" : nullptr;
    ck_assert_int_ge(dup2(open("/dev/null", O_RDONLY), STDIN_FILENO), 0);
    if (row->typed != nullptr && !sit_at_a_terminal(row->typed)) {
        (void)fprintf(stderr, "skipped: no pseudo-terminals here\n");
        return;
    }
    ck_assert_int_eq(confirm(&invocation, "this destroys all", &error), row->want);
    if (row->want == APM_ERR_USAGE)
        ck_assert_ptr_nonnull(strstr(error.hint, "--yes"));
}
END_TEST

START_TEST(nets_are_loopback)
{
    ck_assert(dev_net_is_valid("127.0.10"));
    ck_assert(dev_net_is_valid("127.255.0"));
    ck_assert(!dev_net_is_valid("10.0.0"));
    ck_assert(!dev_net_is_valid("127.0"));
    ck_assert(!dev_net_is_valid("127.0.256"));
    ck_assert(!dev_net_is_valid("127.0.10.1"));
    ck_assert(!dev_net_is_valid(""));
}
END_TEST

static void write_text(const char *path, const char *text)
{
    FILE *file = fopen(path, "we");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs(text, file), 0);
    ck_assert_int_eq(fclose(file), 0);
}

static const struct {
    const char *file, *named;
} settings[] = {{"etc/apm2.yaml", "etc/apm2.yaml"},
                {"etc/apm2.yaml", "./etc"},
                {"etc/apm2.yaml", "etc"},
                {"etc/n7.yml", "etc/n7.yml"},
                {"n7.conf", "n7.conf"}};

START_TEST(a_node_is_named_by_its_settings)
{
    struct cluster got;
    ck_assert_int_eq(chdir(dir), 0);
    ck_assert_int_eq(mkdir("etc", 0700), 0);
    write_text(settings[_i].file, "node: n7\nrun_dir: /srv/n7/run\ngenesis: /srv/genesis.json\n");
    ck_assert_msg(cluster_open(&(struct target){.cluster = settings[_i].named}, &got, &error) ==
                      APM_OK,
                  "%s", error.message);
    ck_assert_uint_eq(got.n, 1);
    ck_assert_str_eq(got.genesis, "/srv/genesis.json");
    ck_assert_str_eq(got.nodes[0].name, "n7");
    ck_assert_str_eq(got.nodes[0].run_dir, "/srv/n7/run");
    ck_assert_int_eq(got.nodes[0].config[0], '/');
    ck_assert_ptr_nonnull(strstr(got.nodes[0].config, settings[_i].file));
}
END_TEST

static const struct {
    const char *name, *cause;
} missing[] = {
    {"/nonexistent/genesis.json", "No such file"},
    {"/nonexistent/genesis.json\r", "carriage return"},
    {"dev\r", "carriage return"},
    {"\"/nonexistent/genesis.json\"", "quotation marks"},
    {"'genesis.json'", "quotation marks"},
    {"/nonexistent/genesis.json ", "space"},
    {"~/genesis.json", "expanded"},
    {"$HOME/genesis.json", "expanded"},
};

START_TEST(a_missing_path_is_not_taken_for_a_development_cluster)
{
    struct cluster got;
    ck_assert_int_eq(setenv("APM2_CLUSTER", missing[_i].name, 1), 0);
    ck_assert_int_eq(cluster_open(&(struct target){}, &got, &error), APM_ERR_NOT_FOUND);
    ck_assert_msg(strstr(error.message, missing[_i].cause) != nullptr, "%s", error.message);
    ck_assert_ptr_null(strstr(error.hint, "dev up"));
}
END_TEST

START_TEST(a_slip_in_the_name_of_a_key_or_a_genesis_file_is_explained)
{
    struct error_detail detail;
    struct genesis *genesis = nullptr;
    struct sign_pair pair;
    ck_assert_int_ne(key_file_read_actor("/nonexistent/app.pem\r", &pair, &detail), APM_OK);
    ck_assert_ptr_nonnull(strstr(detail.text, "carriage return"));
    ck_assert_int_ne(genesis_read_as_client("\"genesis.json\"", &genesis, &detail), APM_OK);
    ck_assert_ptr_nonnull(strstr(detail.text, "quotation marks"));
}
END_TEST

UNIT_MAIN("cluster", setup, teardown, {
    tcase_add_test(tc, what_is_written_is_read);
    tcase_add_test(tc, a_broken_file_is_named);
    tcase_add_test(tc, the_current_context_stays);
    tcase_add_test(tc, a_cluster_is_found_by_name_directory_and_default);
    tcase_add_test(tc, an_edited_contexts_file_is_read_or_named_and_never_lost);
    tcase_add_loop_test(tc, a_node_is_named_by_its_settings, 0, N_ELEMENTS(settings));
    tcase_add_loop_test(tc, a_missing_path_is_not_taken_for_a_development_cluster, 0,
                        N_ELEMENTS(missing));
    tcase_add_test(tc, a_slip_in_the_name_of_a_key_or_a_genesis_file_is_explained);
    tcase_add_test(tc, only_our_own_is_removed);
    tcase_add_test(tc, links_are_not_followed);
    tcase_add_test(tc, a_half_made_cluster_holds_no_data);
    tcase_add_loop_test(tc, destruction_is_asked_for, 0, N_ELEMENTS(answers));
    tcase_add_test(tc, nets_are_loopback);
})
