/*
 * node_note - the settings that the node's group needs to find the node, in <run_dir>/node.yaml.
 *
 * The group may not read the settings files, which can hold the database's password.
 */
#ifndef APM2_NODE_NOTE_H
#define APM2_NODE_NOTE_H

#include "common/platform/conf/conf.h"

[[nodiscard]] enum apm_err node_note_write(const struct conf *conf);

/* Looks in the default run_dir, or in APM2_RUN_DIR. A stopped node has no note, and the result then
 * has the default settings. False: this user may not read the note either. */
bool node_note_read(struct conf **ret_conf);

#endif
