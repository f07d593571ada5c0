/* PMI-2, as far as Muster's libpmi2 implements it. All but PMI2_Initialized return PMI2_SUCCESS or an error. */
#ifndef MUSTER_PMI2_H
#define MUSTER_PMI2_H

#ifdef __cplusplus
extern "C" {
#endif

#define PMI2_SUCCESS 0
#define PMI2_FAIL (-1)
#define PMI2_ERR_INIT 1
#define PMI2_ERR_NOMEM 2
#define PMI2_ERR_INVALID_ARG 3
#define PMI2_ERR_INVALID_KEY 4
#define PMI2_ERR_INVALID_KEY_LENGTH 5
#define PMI2_ERR_INVALID_VAL 6
#define PMI2_ERR_INVALID_VAL_LENGTH 7
#define PMI2_ERR_INVALID_LENGTH 8
#define PMI2_ERR_INVALID_NUM_ARGS 9
#define PMI2_ERR_INVALID_ARGS 10
#define PMI2_ERR_INVALID_NUM_PARSED 11
#define PMI2_ERR_INVALID_KEYVALP 12
#define PMI2_ERR_INVALID_SIZE 13
#define PMI2_ERR_OTHER 14

#define PMI2_MAX_KEYLEN 64
#define PMI2_MAX_VALLEN 1024
#define PMI2_MAX_ATTRVALUE 1024
#define PMI2_ID_NULL (-1)

int PMI2_Init(int *spawned, int *size, int *rank, int *appnum);
int PMI2_Initialized(void);
int PMI2_Finalize(void);
int PMI2_Abort(int is_for_all, const char *message);
int PMI2_Job_GetId(char *id, int capacity);
int PMI2_Job_GetRank(int *rank);

int PMI2_KVS_Put(const char *key, const char *value);
int PMI2_KVS_Fence(void);
int PMI2_KVS_Get(const char *job, int rank, const char *key, char *value, int capacity, int *length);
int PMIX_Ring(const char *value, int *rank, int *size, char *left, char *right, int capacity);

int PMI2_Info_GetSize(int *size);
int PMI2_Info_PutNodeAttr(const char *key, const char *value);
int PMI2_Info_GetNodeAttr(const char *key, char *value, int capacity, int *found, int waits);
int PMI2_Info_GetNodeAttrIntArray(const char *key, int *values, int capacity, int *count, int *found);
int PMI2_Info_GetJobAttr(const char *key, char *value, int capacity, int *found);
int PMI2_Info_GetJobAttrIntArray(const char *key, int *values, int capacity, int *count, int *found);

#ifdef __cplusplus
}
#endif
#endif
