#include "common/platform/conf/conf.h"
#include "common/platform/os/mem.h"
#include "common/platform/service/service_flags.h"
#include "tests/support/unit.h"

#include <jansson.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

static char dir[64];
static char *file;
static struct conf_sources sources;
static struct conf *conf;
static struct buf message;

static void scratch(void)
{
    snprintf(dir, sizeof(dir), "/tmp/test_conf.XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(dir));
    file = mem_printf("%s/apm2.yaml", dir);
    sources = (struct conf_sources){.file = nullptr};
    conf = nullptr;
    buf_init(&message, 4096);
}

static void clean(void)
{
    conf_destroy(&conf);
    buf_release(&message);
    free(file);
}

static void write_text(const char *path, const char *text)
{
    FILE *out = fopen(path, "w");
    ck_assert_ptr_nonnull(out);
    ck_assert_int_ge(fputs(text, out), 0);
    (void)fclose(out);
}

static enum apm_err read_yaml(const char *text)
{
    write_text(file, text);
    sources.file = file;
    enum apm_err err = conf_read(&sources, &conf, &message);
    unlink(file);
    rmdir(dir);
    return err;
}

START_TEST(defaults)
{
    ck_assert_int_eq(conf_read(&sources, &conf, &message), APM_OK);
    ck_assert_uint_eq(conf_ms(conf, SETTING_round_timeout), 1000);
    ck_assert_uint_eq(conf_ms(conf, SETTING_heartbeat), 200);
    ck_assert_uint_eq(conf_bytes(conf, SETTING_mempool_bytes), 64u * MIB);
    ck_assert_uint_eq(conf_u64(conf, SETTING_port), 9090);
    ck_assert_uint_eq(conf_u64(conf, SETTING_client_port), 9096);
    ck_assert_uint_eq(conf_word(conf, SETTING_log_level), 1);
    ck_assert_str_eq(conf_str(conf, SETTING_node), "n1");
    ck_assert_str_eq(conf_origin(conf, SETTING_port), "default");
    conf_destroy(&conf);
    ck_assert_ptr_null(conf);
    rmdir(dir);
}
END_TEST

static const struct {
    const char *text;
    struct retention retention;
} retentions[] = {
    {"", {0, 0}},
    {"ledger_retention: All\n", {0, 0}},
    {"ledger_retention: 30m\nledger_min_age: 30m\n", {1800000, 0}},
    {"ledger_retention: 30min\n", {1800000, 0}},
    {"ledger_retention: 90m\n", {5400000, 0}},
    {"ledger_retention: 2 weeks\n", {1209600000, 0}},
    {"ledger_retention: 30 MiB\n", {0, 30u * MIB}},
};

START_TEST(a_retention_is_all_a_time_or_a_size)
{
    ck_assert_int_eq(read_yaml(retentions[_i].text), APM_OK);
    const struct retention read = conf_retention(conf, SETTING_ledger_retention);
    ck_assert_uint_eq(read.ms, retentions[_i].retention.ms);
    ck_assert_uint_eq(read.bytes, retentions[_i].retention.bytes);
}
END_TEST

START_TEST(later_sources_win)
{
    char *drop_in = mem_printf("%s/conf.d", dir);
    char *first = mem_printf("%s/10.yaml", drop_in);
    char *second = mem_printf("%s/20.yaml", drop_in);
    ck_assert_int_eq(mkdir(drop_in, 0700), 0);
    write_text(first, "port: 2\nclient_port: 2222\nheartbeat: 20ms\nbackoff_max: 2m\n");
    write_text(second, "\nclient_port: 3\nheartbeat: 30ms\nbackoff_max: 3m\n");
    static char *environment[] = {"HOME=/", "APM2_HEARTBEAT=40ms", "APM2_BACKOFF_MAX=4m", nullptr};
    sources.environment = environment;
    sources.flags[0] = (struct conf_flag){"backoff-max", "5m"};
    sources.n_flags = 1;

    write_text(file, "node: n7\nport: 1\nclient_port: 1111\nheartbeat: 10ms\nbackoff_max: 1m\n");
    sources.file = file;
    enum apm_err err = conf_read(&sources, &conf, &message);
    unlink(file);
    unlink(first);
    unlink(second);
    rmdir(drop_in);
    rmdir(dir);
    ck_assert_msg(err == APM_OK, "%s", buf_str(&message));

    ck_assert_str_eq(conf_str(conf, SETTING_node), "n7");
    ck_assert_uint_eq(conf_u64(conf, SETTING_port), 2);
    ck_assert_uint_eq(conf_u64(conf, SETTING_client_port), 3);
    ck_assert_uint_eq(conf_ms(conf, SETTING_heartbeat), 40);
    ck_assert_uint_eq(conf_ms(conf, SETTING_backoff_max), 300000);

    char *origins[] = {mem_printf("%s:1", file), mem_printf("%s:2", second)};
    ck_assert_str_eq(conf_origin(conf, SETTING_node), origins[0]);
    ck_assert_str_eq(conf_origin(conf, SETTING_client_port), origins[1]);
    ck_assert_str_eq(conf_origin(conf, SETTING_heartbeat), "APM2_HEARTBEAT");
    ck_assert_str_eq(conf_origin(conf, SETTING_backoff_max), "--backoff-max");
    char *owned[] = {drop_in, first, second, origins[0], origins[1]};
    for (size_t i = 0; i < N_ELEMENTS(owned); i++)
        free(owned[i]);
}
END_TEST

START_TEST(a_misnamed_file_is_refused)
{
    char *drop_in = mem_printf("%s/conf.d", dir), *path = mem_printf("%s/x.yml", drop_in);
    ck_assert_int_eq(mkdir(drop_in, 0700), 0);
    write_text(path, "port: 2\n");
    enum apm_err err = read_yaml("port: !!int 1\n");
    unlink(path);
    rmdir(drop_in);
    rmdir(dir);
    ck_assert_int_eq(err, APM_ERR_CONFIG);
    ck_assert_ptr_nonnull(strstr(buf_str(&message), "x.yml: only files that end in .yaml"));
    free(path);
    free(drop_in);
}
END_TEST

START_TEST(a_repeated_option_is_refused)
{
    char *same[] = {"x", "--run-dir", "/a", "--set", "run_dir=/a"};
    char *setting[] = {"x", "--run-dir", "/a", "--set", "RUN_DIR=/b"};
    char *config[] = {"x", "-c", "/a", "--config=/b"};
    struct service_flags flags;

    rmdir(dir);
    ck_assert_int_eq(service_flags_parse(N_ELEMENTS(same), same, &flags, &message), APM_OK);
    service_flags_release(&flags);
    ck_assert_int_eq(service_flags_parse(N_ELEMENTS(setting), setting, &flags, &message),
                     APM_ERR_USAGE);
    ck_assert_int_eq(service_flags_parse(N_ELEMENTS(config), config, &flags, &message),
                     APM_ERR_USAGE);
}
END_TEST

START_TEST(nesting_equals_underscores)
{
    enum apm_err err = read_yaml("round:\n  timeout: 3s\nquota:\n  per:\n    actor: 5\n"
                                 "log-level: debug\nclient.port: 44\n");
    ck_assert_msg(err == APM_OK, "%s", buf_str(&message));
    ck_assert_uint_eq(conf_ms(conf, SETTING_round_timeout), 3000);
    ck_assert_uint_eq(conf_u64(conf, SETTING_quota_per_actor), 5);
    ck_assert_uint_eq(conf_word(conf, SETTING_log_level), 0);
    ck_assert_uint_eq(conf_u64(conf, SETTING_client_port), 44);
}
END_TEST

START_TEST(values_are_read_as_people_type_them)
{
    enum apm_err err = read_yaml("\xef\xbb\xbfround_timeout: 1.25 s\r\nmempool_bytes: 1.5 MiB\r\n"
                                 "log_level: DEBUG\r\n");
    ck_assert_msg(err == APM_OK, "%s", buf_str(&message));
    ck_assert_uint_eq(conf_ms(conf, SETTING_round_timeout), 1250);
    ck_assert_uint_eq(conf_bytes(conf, SETTING_mempool_bytes), 1536u * KIB);
    ck_assert_uint_eq(conf_word(conf, SETTING_log_level), 0);
}
END_TEST

START_TEST(null_means_unset)
{
    enum apm_err err = read_yaml("listen: ~\nport: null\ngenesis: NULL\nnode: 'null'\n");
    ck_assert_msg(err == APM_OK, "%s", buf_str(&message));
    ck_assert_str_eq(conf_str(conf, SETTING_listen), "");
    ck_assert_uint_eq(conf_u64(conf, SETTING_port), 9090);
    ck_assert_str_eq(conf_origin(conf, SETTING_port), "default");
    ck_assert_str_eq(conf_str(conf, SETTING_node), "null");
}
END_TEST

static const struct bad_row {
    const char *yaml;
    const char *want[3]; /* parts of the message */
} bad_rows[] = {
    {"\nround_timeoot: 1s\n", {"apm2.yaml:2", "\"round_timeoot\"", "did you mean round_timeout?"}},
    {"```yaml\nround_timeout: 1s\n```\n", {"apm2.yaml:1", "cannot start any token", ""}},
    {"\n\tround_timeout: 1s\n", {"apm2.yaml:2", "not tabs", "spaces"}},
    {"zebra_crossing: 1\n", {"apm2.yaml:1", "unknown setting \"zebra_crossing\"", "config show"}},
    {"round_timeout: 1000\n", {"apm2.yaml:1", "round_timeout: \"1000\"", "50ms to 1m"}},
    {"round_timeout: 1 parsec\n", {"apm2.yaml:1", "is not a duration", "like 200ms"}},
    {"ledger_retention: 30\n", {"ledger_retention", "has no unit", "like 30d"}},
    {"ledger_retention: 50GB\n", {"ledger_retention", "is not all", "like 50GiB"}},
    {"ledger_retention: 6m\n", {"apm2.yaml:1", "minutes, not months", "180d"}},
    {"ledger_retention: '18 m '\n", {"apm2.yaml:1", "minutes, not months", "180d"}},
    {"ledger_retention: 1y\n", {"ledger_retention", "months and years", "in days"}},
    {"ledger_retention: 0d\n", {"ledger_retention", "above 0", ""}},
    {"ledger_archive: archive\n", {"ledger_archive", "not an absolute path", ""}},
    {"round_timeout: 1m30\n", {"apm2.yaml:1", "has no unit", "1h30m"}},
    {"port: 1\n  password=x\n", {"apm2.yaml:1", "\"1 password=***\"", ""}},
    {"database: {postgres://u:x@h: 1}\n", {"apm2.yaml:1", "\"database_postgres:***\"", ""}},
    {"port: '~'\n", {"apm2.yaml:1", "is not a whole number", ""}},
    {"port:\xc2\xa0"
     "1\n",
     {"apm2.yaml:1", "expected `key: value`", ""}},
    {"prot: ~\n", {"apm2.yaml:1", "unknown setting", ""}},
    {"port: 1\n# caf\xe9\n", {"apm2.yaml:2", "save the file as UTF-8", ""}},
    {"round_timeout: 2h\n", {"apm2.yaml:1", "out of range", "50ms to 1m"}},
    {"round_timeout: 99999999999999999999s\n", {"apm2.yaml:1", "is not a duration", ""}},
    {"round_timeout: 9999999999999999999s\n", {"apm2.yaml:1", "is not a duration", ""}},
    {"block_bytes: 4MB\n", {"apm2.yaml:1", "is not a size", "1MiB to 4MiB"}},
    {"port: 65536\n", {"apm2.yaml:1", "port: \"65536\" is out of range", "1 to 65535"}},
    {"port: 18446744073709560706\n",
     {"apm2.yaml:1", "is not a whole number", ""}}, /* 2^64 + 9090 */
    {"port: -1\n", {"apm2.yaml:1", "is not a whole number", ""}},
    {"port: 0x10\n", {"apm2.yaml:1", "is not a whole number", ""}},
    {"port:\n", {"apm2.yaml:1", "is not a whole number", ""}},
    {"log_level: loud\n", {"apm2.yaml:1", "\"loud\"", "debug|info|warn|error"}},
    {"genesis: here.json\n", {"apm2.yaml:1", "genesis", "absolute path"}},
    {"node: ''\n", {"apm2.yaml:1", "node", "1 to 64"}},
    {"node: 'a b'\n", {"apm2.yaml:1", "node", "letters, digits"}},
    {"port: 1\nnode: n1\nport: 2\n", {"apm2.yaml:3", "port is already set", "line 1"}},
    {"port: [1, 2]\n", {"apm2.yaml:1", "a list is not allowed", ""}},
    {"port: &a 1\nclient_port: *a\n", {"apm2.yaml:2", "alias", ""}},
    {"a: {b: {c: {d: {e: 1}}}}\n", {"apm2.yaml:1", "nested too deeply", ""}},
    {"port: 1\n  bad\n\tx\n", {"apm2.yaml:", "", ""}},
    {"address: !ENV POD_IP\n", {"apm2.yaml:1", "tag !ENV", ""}},
    {"backup_command: !copy\n", {"apm2.yaml:1", "tag !copy", ""}},
    {"!secret port: 1\n", {"apm2.yaml:1", "tag !secret", ""}},
    {"round: !include {timeout: 3s}\n", {"apm2.yaml:1", "tag !include", ""}},
    {"node: !!binary bjE=\n", {"apm2.yaml:1", "tag !!binary", ""}},
    {"just text\n", {"apm2.yaml:1", "key: value", ""}},
    {"heartbeat: 600ms\n", {"apm2.yaml:1", "heartbeat", "half of round_timeout"}},
    {"client_port: 9090\n", {"apm2.yaml:1", "client_port", "differ from port"}},
    {"advertised_port: 65536\n", {"apm2.yaml:1", "advertised_port", "0 to 65535"}},
    {"advertised_port: 9096\n", {"apm2.yaml:1", "advertised_port", "differ from client_port"}},
    {"advertised_anti_entropy_port: 1\nadvertised_client_port: 1\n",
     {"apm2.yaml:2", "advertised_client_port", "differ from advertised_anti_entropy_port"}},
};

START_TEST(bad_files_say_where_what_and_what_is_allowed)
{
    const struct bad_row *row = &bad_rows[_i];
    enum apm_err err = read_yaml(row->yaml);
    ck_assert_msg(err == APM_ERR_CONFIG, "%s: %s", row->yaml, apm_err_name(err));
    ck_assert_ptr_null(conf);
    for (size_t i = 0; i < N_ELEMENTS(row->want); i++) {
        ck_assert_msg(strstr(buf_str(&message), row->want[i]) != nullptr, "%s: \"%s\" lacks \"%s\"",
                      row->yaml, buf_str(&message), row->want[i]);
    }
}
END_TEST

/* A listening port that is not on the card is free for another use there. */
START_TEST(an_advertised_port_replaces_only_its_own)
{
    ck_assert_int_eq(read_yaml("advertised_port: 30090\nadvertised_client_port: 9090\n"), APM_OK);
    ck_assert_int_eq(conf_advertised(conf, SETTING_port), SETTING_advertised_port);
    ck_assert_int_eq(conf_advertised(conf, SETTING_client_port), SETTING_advertised_client_port);
    ck_assert_int_eq(conf_advertised(conf, SETTING_anti_entropy_port), SETTING_anti_entropy_port);
    ck_assert_uint_eq(conf_u64(conf, SETTING_port), 9090);
}
END_TEST

START_TEST(a_missing_file_is_named)
{
    sources.file = file;
    ck_assert_int_eq(conf_read(&sources, &conf, &message), APM_ERR_NOT_FOUND);
    ck_assert_ptr_nonnull(strstr(buf_str(&message), file));
    rmdir(dir);
}
END_TEST

START_TEST(a_huge_file_is_refused)
{
    char *text = mem_new(CONF_FILE_BYTES_MAX + 2, 1);
    memset(text, '#', CONF_FILE_BYTES_MAX + 1);
    ck_assert_int_eq(read_yaml(text), APM_ERR_CONFIG);
    ck_assert_ptr_nonnull(strstr(buf_str(&message), "too large"));
    free(text);
}
END_TEST

START_TEST(an_empty_file_changes_nothing)
{
    ck_assert_int_eq(read_yaml("# nothing\n"), APM_OK);
    ck_assert_uint_eq(conf_u64(conf, SETTING_port), 9090);
}
END_TEST

static const struct variable_row {
    const char *variable;
    enum apm_err want;
} variable_rows[] = {
    {"APM2_PORT=77", APM_OK},
    {"APM2_PORT=x", APM_ERR_CONFIG},
    {"APM2_PRT=77", APM_ERR_CONFIG},           /* a slip */
    {"APM2_N1_SERVICE_HOST=10.0.0.1", APM_OK}, /* a platform's */
    {"APM2_CONFIG=/etc/x", APM_OK},            /* the command's */
    {"XAPM2_PORT=x", APM_OK},
    {"APM2_PORT", APM_OK},
};

START_TEST(variables)
{
    static char *environment[2];
    environment[0] = (char *)(uintptr_t)variable_rows[_i].variable;
    sources.environment = environment;
    ck_assert_int_eq(conf_read(&sources, &conf, &message), variable_rows[_i].want);
    rmdir(dir);
}
END_TEST

START_TEST(passwords_are_never_shown)
{
    static const char *const infos[] = {
        "host=/run password=hunter2 dbname=apm2",
        "host=/run password = 'hunter2 \\' hunter2' dbname=apm2",
        "postgresql://apm2:hunter2@localhost/apm2",
        "postgresql://apm2@localhost/apm2?password=hunter2&x=1",
    };
    sources.flags[0] = (struct conf_flag){"database", infos[_i]};
    sources.n_flags = 1;
    ck_assert_int_eq(conf_read(&sources, &conf, &message), APM_OK);
    for (int format = CONF_FORMAT_TEXT; format <= CONF_FORMAT_JSON; format++) {
        struct buf text;
        buf_init(&text, 1u << 20);
        conf_print(conf, CONF_SET_ALL, (enum conf_format)format, &text);
        ck_assert_ptr_null(strstr(buf_str(&text), "hunter2"));
        ck_assert_ptr_nonnull(strstr(buf_str(&text), "***"));
        ck_assert_ptr_nonnull(strstr(buf_str(&text), "apm2"));
        buf_release(&text);
    }
    ck_assert_str_eq(conf_str(conf, SETTING_database), infos[_i]);
    rmdir(dir);
}
END_TEST

START_TEST(a_secret_is_neither_shown_nor_quoted_in_an_error)
{
    static char too_long[5000] = "copy --token hunter2";
    struct buf text;

    sources.flags[0] = (struct conf_flag){"backup_command", too_long};
    sources.n_flags = 1;
    ck_assert_int_eq(conf_read(&sources, &conf, &message), APM_OK);
    ck_assert_str_eq(conf_str(conf, SETTING_backup_command), "copy --token hunter2");
    buf_init(&text, 1u << 20);
    conf_print(conf, CONF_SET_METRICS_EXPORTER, CONF_FORMAT_TEXT, &text);
    conf_print(conf, CONF_SET_METRICS_EXPORTER, CONF_FORMAT_JSON, &text);
    ck_assert_ptr_nonnull(strstr(buf_str(&text), "backup_command:   ***"));
    ck_assert_ptr_null(strstr(buf_str(&text), "hunter2"));
    buf_release(&text);
    conf_destroy(&conf);

    memset(too_long + strlen(too_long), 'x', 4096);
    ck_assert_int_eq(conf_read(&sources, &conf, &message), APM_ERR_CONFIG);
    ck_assert_ptr_nonnull(strstr(buf_str(&message), "backup_command: \"***\" is 4116 bytes"));
    rmdir(dir);
}
END_TEST

START_TEST(prints_what_it_holds)
{
    ck_assert_int_eq(read_yaml("stall_timeout: 1500ms\nlog_level: error\n"), APM_OK);
    struct buf text;
    buf_init(&text, 1u << 20);
    conf_print(conf, UINT32_MAX, CONF_FORMAT_JSON, &text);
    json_t *root = json_loads(buf_str(&text), 0, nullptr);
    ck_assert_ptr_nonnull(root);
    json_t *rows = json_object_get(root, "settings");
    ck_assert_uint_eq(json_array_size(rows), SETTING_END);
    json_t *stall = json_array_get(rows, SETTING_stall_timeout);
    ck_assert_str_eq(json_string_value(json_object_get(stall, "value")), "1500ms");
    ck_assert_str_eq(json_string_value(json_object_get(stall, "default")), "2s");
    json_decref(root);

    buf_clear(&text);
    conf_print(conf, CONF_SET_ALL, CONF_FORMAT_TEXT, &text);
    ck_assert_ptr_nonnull(strstr(buf_str(&text), "log_level:        error"));
    ck_assert_ptr_nonnull(strstr(buf_str(&text), "apm2.yaml:2\n"));
    ck_assert_ptr_null(strstr(buf_str(&text), "stall_timeout"));
    buf_release(&text);
}
END_TEST

START_TEST(another_type_is_our_bug)
{
    ck_assert_int_eq(conf_read(&sources, &conf, &message), APM_OK);
    rmdir(dir);
    (void)conf_u64(conf, SETTING_round_timeout);
}
END_TEST

UNIT_MAIN("conf", scratch, clean, {
    tcase_add_test(tc, defaults);
    tcase_add_loop_test(tc, a_retention_is_all_a_time_or_a_size, 0, N_ELEMENTS(retentions));
    tcase_add_test(tc, later_sources_win);
    tcase_add_test(tc, a_misnamed_file_is_refused);
    tcase_add_test(tc, a_repeated_option_is_refused);
    tcase_add_test(tc, nesting_equals_underscores);
    tcase_add_test(tc, values_are_read_as_people_type_them);
    tcase_add_test(tc, null_means_unset);
    tcase_add_loop_test(tc, bad_files_say_where_what_and_what_is_allowed, 0, N_ELEMENTS(bad_rows));
    tcase_add_test(tc, an_advertised_port_replaces_only_its_own);
    tcase_add_test(tc, a_missing_file_is_named);
    tcase_add_test(tc, a_huge_file_is_refused);
    tcase_add_test(tc, an_empty_file_changes_nothing);
    tcase_add_loop_test(tc, variables, 0, N_ELEMENTS(variable_rows));
    tcase_add_loop_test(tc, passwords_are_never_shown, 0, 4);
    tcase_add_test(tc, a_secret_is_neither_shown_nor_quoted_in_an_error);
    tcase_add_test(tc, prints_what_it_holds);
    tcase_add_test_raise_signal(tc, another_type_is_our_bug, SIGABRT);
})
