#include "common/pure/health/remedy.h"
#include "tests/support/unit.h"

static const enum host_kind kinds[] = {HOST_SYSTEMD, HOST_DEVELOPMENT, HOST_CONTAINER,
                                       HOST_COMPOSE, HOST_NAMED_POD,   HOST_LABELLED_POD};

/* Nobody without systemd is sent to it, and `apm2 dev` is for development clusters. */
static void assert_fits(enum host_kind host, const char *command)
{
    bool has_systemd =
        strstr(command, "systemctl") != nullptr || strstr(command, "journalctl") != nullptr;
    bool is_for_people = command[0] == '#';

    ck_assert_msg(command[0] != 0 && strstr(command, "NODE") == nullptr, "%s", command);
    ck_assert_msg(!has_systemd || host == HOST_SYSTEMD, "%s", command);
    ck_assert_msg(strstr(command, "apm2 dev") == nullptr || host == HOST_DEVELOPMENT, "%s",
                  command);
    ck_assert_msg(!is_for_people || host >= HOST_CONTAINER, "%s", command);
}

START_TEST(each_host_has_its_own_commands)
{
    enum host_kind host = kinds[_i];

    for (enum remedy remedy = 0; remedy < REMEDY_END; remedy++)
        assert_fits(host, remedy_for(host, remedy, "n3").text);
    assert_fits(host, remedy_log_of(host, "consensus", "n3").text);
    assert_fits(host, remedy_ask(host, "consensus why", "n3").text);
}
END_TEST

START_TEST(a_command_names_its_node)
{
    static const struct row {
        enum host_kind host;
        const char *restart, *log, *ask, *ask_here;
    } rows[] = {
        {HOST_SYSTEMD, "systemctl restart apm2d  # on n3",
         "journalctl -t apm2-consensus -n 100  # on n3", "apm2 consensus why  # on n3",
         "apm2 consensus why"},
        {HOST_DEVELOPMENT, "apm2 dev restart n3", "apm2 dev logs n3 consensus",
         "apm2 --node n3 consensus why", "apm2 --node n3 consensus why"},
        {HOST_CONTAINER, "# restart the containers of n3",
         "# read the log of the service consensus of n3", "apm2 consensus why  # on n3",
         "apm2 consensus why"},
        {HOST_COMPOSE, "docker-compose restart n3", "docker-compose logs --tail 100 n3-consensus",
         "apm2 consensus why  # on n3", "apm2 consensus why"},
        {HOST_NAMED_POD, "kubectl delete pod n3", "kubectl logs n3 -c consensus --tail 100",
         "apm2 consensus why  # on n3", "apm2 consensus why"},
        {HOST_LABELLED_POD, "kubectl delete pod -l apm2-node=n3",
         "kubectl logs -l apm2-node=n3 -c consensus --tail 100", "apm2 consensus why  # on n3",
         "apm2 consensus why"},
    };
    const struct row *row = &rows[_i];

    ck_assert_str_eq(remedy_for(row->host, REMEDY_RESTART, "n3").text, row->restart);
    ck_assert_str_eq(remedy_log_of(row->host, "consensus", "n3").text, row->log);
    ck_assert_str_eq(remedy_ask(row->host, "consensus why", "n3").text, row->ask);
    ck_assert_str_eq(remedy_ask_here(row->host, "consensus why", "n3").text, row->ask_here);
}
END_TEST

UNIT_MAIN("remedy", nullptr, nullptr, {
    tcase_add_loop_test(tc, each_host_has_its_own_commands, 0, 6);
    tcase_add_loop_test(tc, a_command_names_its_node, 0, 6);
})
