#include "services/cli/ops/doctor/checkup.h"

#include <stdlib.h>
#include <unistd.h>

#include "services/cli/ops/cluster/node_conf.h"
#include "services/cli/ops/doctor/doctor.h"

static void examine(struct doctor *doctor)
{
    doctor_versions(doctor);
    doctor_clock(doctor);
    doctor_disk(doctor);
    doctor_keys(doctor);
    doctor_limits(doctor);
    doctor_record(doctor);
    doctor_confinement(doctor);
    doctor_card(doctor);
    doctor_ports(doctor);
    doctor_database(doctor);
    doctor_backup(doctor);
    doctor_states(doctor);
    doctor_observations(doctor);
    doctor_control(doctor);
    doctor_verdict(doctor);
}

enum apm_err checkup_node(const struct target *target, struct checkup *ret_checkup,
                          struct command_error *ret_error)
{
    struct cluster_node node;
    struct conf *conf = nullptr;

    if (node_conf_open(target, &node, &conf, ret_error) != APM_OK)
        return ret_error->err;
    struct doctor doctor = {.node = &node, .conf = conf, .findings = json_array()};
    examine(&doctor);
    doctor_gateway(&doctor, target);
    *ret_checkup = (struct checkup){doctor.findings, doctor.worst == FINDING_BAD};
    free(doctor.members);
    genesis_destroy(&doctor.genesis);
    conf_destroy(&conf);
    return APM_OK;
}

struct checkup checkup_new_host(const struct cluster_node *node, const struct conf *conf)
{
    struct doctor doctor = {.node = node, .conf = conf, .findings = json_array()};

    if (access(conf_str(conf, SETTING_genesis), F_OK) == 0)
        doctor_versions(&doctor); /* whether it runs */
    doctor_clock(&doctor);
    doctor_disk(&doctor);
    doctor_ports(&doctor);
    doctor_database(&doctor);
    return (struct checkup){doctor.findings, doctor.worst == FINDING_BAD};
}
