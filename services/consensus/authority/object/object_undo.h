/*
 * object_undo - notes an object in the undo log before it changes.
 *
 * Pure, and not a part of the state (undo_log.h). A value of more than one cell is never copied.
 * Entries point to its cells, and the entry of the change that ends the value owns them. Older
 * entries that point to them are useless without that one, because a read of the name then fails.
 */
#ifndef APM2_AUTHORITY_OBJECT_UNDO_H
#define APM2_AUTHORITY_OBJECT_UNDO_H

#include "services/consensus/authority/history/undo_log.h"

/* After an object has got its name and its payers; before it changes or is removed. UNDO_REPLACED
 * and UNDO_REMOVED take over the cells of its value. */
void undo_note_object(struct authority *authority, uint32_t slot, enum undo_change change);

#endif
