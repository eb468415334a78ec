
namespace Marekvs.Abstractions;

/// <summary>
/// Every bound of the node that is not a setting, in one place. Reaching one is a defined answer: refuse, drop and
/// count, or slow the sender.
/// </summary>
public static class Limits
{
    /// <summary>Partitions of the key space; fixed for the life of a cluster.</summary>
    public const int Partitions = 4096;

    /// <summary>Hash slots that clients see, as in Redis Cluster.</summary>
    public const int Slots = 16384;

    /// <summary>Digest buckets in each partition.</summary>
    public const int DigestBuckets = 256;

    /// <summary>The longest value, in bytes; Redis's own bound for a string.</summary>
    public const int ValueBytesMax = 512 * 1024 * 1024;

    /// <summary>The longest key name that a client can write to. Keys with longer names can be read, deleted and imported.</summary>
    public const int KeyNameBytesMax = 64 * 1024;

    /// <summary>A large value is stored in pages of this size. It is part of the data format.</summary>
    public const int ValuePageBytes = 16 * 1024;

    /// <summary>A stored value up to this size is loaded with its key; a longer one only when its bytes are needed.</summary>
    public const int LoadedValueBytesMax = 64 * 1024;

    /// <summary>A write further beyond the end of a value does not allocate the zeros in between.</summary>
    public const int ValueGapBytesMax = 64 * 1024;

    /// <summary>The longest inline command and the longest length line of RESP, in bytes.</summary>
    public const int InlineBytesMax = 64 * 1024;

    /// <summary>Arguments in one command; what a connection may hold of an unfinished command bounds it sooner.
    /// </summary>
    public const int ArgumentsMax = int.MaxValue;

    /// <summary>Arguments, and bytes of one argument, accepted before a connection has authenticated.</summary>
    public const int UnauthenticatedArgumentsMax = 10;

    /// <summary>Bytes of one argument accepted before a connection has authenticated.</summary>
    public const int UnauthenticatedBulkBytesMax = 16 * 1024;

    /// <summary>A reusable buffer that grew beyond this is given back after use.</summary>
    public const int ScratchBytesKept = 256 * 1024;

    /// <summary>The memory that one command may hold besides its request and its reply.</summary>
    /// <param name="memoryMax">The memory for data.</param>
    public static long WorkingBytes(long memoryMax) => Math.Clamp(memoryMax / 8, 256 * 1024, 128 * 1024 * 1024);

    /// <summary>The memory that is budgeted for each compaction thread after the first: its file buffers, and the index of its output.</summary>
    public const int CompactionThreadBytes = 8 * 1024 * 1024;

    /// <summary>The memory of the edits of one string that not every member has yet; further edits wait or are refused.
    /// </summary>
    /// <param name="memoryMax">The memory for data.</param>
    public static long PendingEditBytesMax(long memoryMax) => Math.Clamp(memoryMax / 8, 16 * 1024 * 1024, 256 * 1024 * 1024);

    /// <summary>Deletes that wait for the writes they cover go to disk beyond this much memory, or beyond <see cref="WorkingBytes"/>.</summary>
    public const int PendingDeleteBytesMax = 16 * 1024 * 1024;

    /// <summary>A batch on its way to the store is committed at about this size.</summary>
    public const int BatchBytes = 512 * 1024;

    /// <summary>A <see cref="Records.ResultBuilder"/> builds a collection in the background if it takes more memory to
    /// write than this, or than <see cref="WorkingBytes"/>.</summary>
    public const int LargeKeyBytes = 4 * 1024 * 1024;

    /// <summary>A result that takes more memory, or more than <see cref="WorkingBytes"/>, is built in the background.</summary>
    public const int LargeResultBytes = 32 * 1024 * 1024;

    /// <summary>Large results that are built at once, each on its own thread.</summary>
    public const int BuildsMax = 4;

    /// <summary>A node deletes another node's unpublished result when that has not grown for so long.</summary>
    public const int AbandonedResultMilliseconds = 3_600_000;

    /// <summary>Repair and <see cref="Records.ResultBuilder.Append"/> move a long value in parts of this size.
    /// </summary>
    public const int ValuePartBytes = 4 * ValuePageBytes;

    /// <summary>The parts of a value that repair has begun to bring are discarded if no more arrive for so long.</summary>
    public const int IncomingValueIdleMilliseconds = 60_000;

    /// <summary>A longer value is written in the RDB format page by page, without being loaded.</summary>
    public const int DumpedWholeBytesMax = 256 * 1024;

    /// <summary>Pushed bytes (MONITOR lines, messages) that may wait for one connection whose class has no bound set.
    /// </summary>
    public const int PushBytesMax = 256 * 1024 * 1024;

    /// <summary>Output is gathered, streamed and sent in parts of at most this size. A larger reply is counted before it is allocated.
    /// </summary>
    public const int ReplyPartBytes = 64 * 1024;

    /// <summary>Reply bytes that may wait for one client while its next commands run, where its class has no higher
    /// bound; beyond, its commands wait until it reads.</summary>
    public const int ReplyBytesAheadMax = 32 * 1024 * 1024;

    /// <summary>Bytes of replies and commands that may wait for all clients while commands of those who do not read go on
    /// running.</summary>
    public const int ReplyBytesAheadOfAllMax = 256 * 1024 * 1024;

    /// <summary>The bytes of <c>memory.max</c> for each cold key whose use is remembered for eviction, which takes about 28 of them.</summary>
    public const int MemoryPerLedgerColdRow = 112;

    /// <summary>The use of so many cold keys is remembered, however small <c>memory.max</c> is.</summary>
    public const int LedgerColdRowsMin = 4096;

    /// <summary>The share of the heap that the buffers of clients that do not read may take together.</summary>
    public const int UnreadOutputPercent = 25;

    /// <summary>A node with less data preallocates no disk space for deletes, which would free little.</summary>
    public const int BallastDataBytesMin = 32 * 1024 * 1024;

    /// <summary>All buffers of a client count towards eviction once it has been stalled for this long; sooner if others compete for
    /// the memory.</summary>
    public const int UnreadReplySeconds = 10;

    /// <summary>The lowest effective <c>maxmemory-clients</c>, so that a client can still correct the setting.</summary>
    public const int ClientMemoryBytesMin = 128 * 1024;

    /// <summary>The estimated overhead of a queued command, a subscription or a watched or tracked key.</summary>
    public const int ClientEntryBytes = 256;

    /// <summary>The keys tracked for client-side caching take one in this many bytes of the heap.</summary>
    public const int TrackingHeapShare = 6;

    /// <summary>The estimated memory of a connection with its smallest buffers.</summary>
    public const int ConnectionBytes = 16 * 1024;

    /// <summary>Keys that a keyspace scan holds in memory at once.</summary>
    public const int ScanBatchKeys = 10_000;

    /// <summary>From this many keys in a database on, KEYS reads the disk without holding locks.</summary>
    public const int StreamedKeysMin = 1000;

    /// <summary>Bytes of key names that a keyspace scan reads from the store at once.</summary>
    public const int ScanBatchBytes = 1024 * 1024;

    /// <summary>Bytes of commands received from a client that does not read its replies; beyond, it is kept from
    /// sending.</summary>
    public const int CommandBytesAheadMax = 256 * 1024 * 1024;

    /// <summary>Records in one journal entry.</summary>
    public const int RecordsPerEntryMax = 16 * 1024 * 1024;

    /// <summary>Bytes of one journal entry; a command that stages more is refused.</summary>
    public const int EntryBytesMax = 1024 * 1024 * 1024;

    /// <summary>Bytes of memory that the fieldsets of one connection may take (HIMPORT PREPARE).</summary>
    public const int FieldsetBytesMax = 16 * 1024 * 1024;

    /// <summary>Bytes of names and values up to which a key is read in insertion order, which is sorted in memory.</summary>
    public const int InsertionOrderBytesMax = 256 * 1024;

    /// <summary>Elements and index entries up to which a collection is stored as one row, which a change rewrites whole.</summary>
    public const int BundledRecordsMax = 512;

    /// <summary>About how many bytes they may take in that row.</summary>
    public const int BundleBytesMax = 3840;

    /// <summary>Bytes up to which a collection is held as a whole; it grows with <c>memory.residentElements</c>.</summary>
    public const int ResidentCollectionBytesMax = 1024 * 1024;

    /// <summary>Origins (lives of nodes) that peers may make known to a node. What speaks of more is refused; the entry of
    /// an origin is never forgotten, so this bounds every vector. A node number has about 7,500 lives.</summary>
    public const int OriginsMax = 16 * 1024;

    /// <summary>Threads that apply peers' writes. Each works for one peer at a time, and may be waiting for the disk.</summary>
    public const int ApplyThreadsMax = 16;

    /// <summary>The largest message whose writes the replication thread applies itself, if their keys are in memory.</summary>
    public const int InlineApplyBytesMax = 16 * 1024;

    /// <summary>Bytes of one peer's batches that are handed to an apply thread in advance.</summary>
    public const int ApplyQueueBytesMax = 1024 * 1024;

    /// <summary>Origins in one vector: all that are known, and the node's own, which nobody refuses it.</summary>
    public const int VectorEntriesMax = 2 * OriginsMax;

    /// <summary>Journal bytes that a connected peer may fall behind before writes of clients wait for it.</summary>
    public const int BacklogBytesMax = 32 * 1024 * 1024;

    /// <summary>Unacknowledged journal bytes on their way to one node in another region.</summary>
    public const long RegionWindowBytesMax = 32 * 1024 * 1024;

    /// <summary>The windows of all streams from other regions to one node grow only up to this sum.</summary>
    public const long RegionWindowsBytesMax = 128 * 1024 * 1024;

    /// <summary>Journal bytes that are kept for peers which are behind.</summary>
    public const long RetainedBytesMax = 1024 * 1024 * 1024;

    /// <summary>A file of a cluster backup or of the journal archive ends after this many bytes, before compression.</summary>
    public const int BackupBlockBytes = 4 * 1024 * 1024;

    /// <summary>A backup consists of a full copy and its increments, at most this many in all.</summary>
    public const int BackupLayersMax = 8;

    /// <summary>How long a backup may hold up repair and large results, while the nodes agree on its cut.</summary>
    public const int BackupCutSeconds = 30;

    /// <summary>Elements that a negative count of SRANDMEMBER or a similar command may ask for.</summary>
    public const int RepeatedDrawsMax = 5_000_000;

    /// <summary>Bytes of a character class in a glob pattern. Matching reads it for each byte of a name.</summary>
    public const int GlobClassBytesMax = 256;

    /// <summary>Slots that ARGETRANGE answers, as in Redis.</summary>
    public const int ArrayRangeSlotsMax = 1_000_000;

    /// <summary>Predicates of one ARGREP, as in Redis.</summary>
    public const int PredicatesMax = 250;

    /// <summary>Bytes of a regular expression, as in Redis.</summary>
    public const int ExpressionBytesMax = 2048;

    /// <summary>States that the repetitions of a regular expression come to when they are written out. Each may take a
    /// step for every byte that is searched.</summary>
    public const int RepeatedStatesMax = 16 * 1024;

    /// <summary>Seconds for which a stream can remember an idempotent id, as in Redis.</summary>
    public const int IdempotencySecondsMax = 86_400;

    /// <summary>Idempotent ids that a stream can remember of one producer, as in Redis.</summary>
    public const int IdempotentIdsMax = 10_000;

    /// <summary>Scripts kept for EVALSHA that only EVAL has brought, as in Redis 7.4; beyond, the least used make room.
    /// </summary>
    public const int EvalScriptsMax = 500;

    /// <summary>Bytes of memory that a running script may hold.</summary>
    public const long ScriptBytesMax = 256 * 1024 * 1024;

    /// <summary>Milliseconds that a library of functions may take to register them.</summary>
    public const int LibraryMillisecondsMax = 500;

    /// <summary>How deep arrays may lie in each other in what a script answers, as in Redis.</summary>
    public const int ScriptReplyDepthMax = 7995;

    /// <summary>Values in the reply of a script. A table counts each time that it occurs.</summary>
    public const int ScriptReplyValuesMax = 5_000_000;

    /// <summary>Bytes of a script, a function library or a chunk that a script loads.</summary>
    public const int ScriptSourceBytesMax = 2 * 1024 * 1024;

    /// <summary>Characters of an autocomplete suggestion, as in Redis.</summary>
    public const int SuggestionCharactersMax = 255;

    /// <summary>Characters of the prefix that suggestions complete, as in Redis.</summary>
    public const int SuggestionPrefixCharactersMax = 100;

    /// <summary>The capacity that a Bloom or cuckoo filter is created with, as in Redis.</summary>
    public const int FilterCapacityMax = 1 << 30;

    /// <summary>The size of such a filter in Redis's layout, with all sub-filters.</summary>
    public const long FilterBytesMax = 16L * 1024 * 1024 * 1024;

    /// <summary>Sub-filters of such a filter.</summary>
    public const int SubFiltersMax = 1024;

    /// <summary>The bytes that one SCANDUMP returns.</summary>
    public const int FilterChunkBytes = 1024 * 1024;

    /// <summary>Bits that an item sets in a Bloom filter, which allows error rates down to about 1e-76.</summary>
    public const int BloomHashesMax = 256;

    /// <summary>Fingerprints that one insert into a cuckoo filter relocates, whatever its MAXITERATIONS.</summary>
    public const int CuckooRelocationsMax = 1024;

    /// <summary>Sub-filters to which one node grows a cuckoo filter, as in Redis by default.</summary>
    public const int CuckooExpansionsMax = 32;

    /// <summary>The size of the counters of a count-min or top-k sketch.</summary>
    public const int SketchBytesMax = 256 * 1024 * 1024;

    /// <summary>Rows of such a sketch. An update writes one page in each.</summary>
    public const int SketchDepthMax = 1024;

    /// <summary>Steps of one command on such a sketch, besides <see cref="SketchStepsPerItem"/>. A step is about the work of updating one counter.</summary>
    public const int SketchStepsMax = 4_000_000;

    /// <summary>Steps that each item adds to that limit. A sketch of ordinary dimensions needs fewer, so it takes any number of items.</summary>
    public const int SketchStepsPerItem = 512;

    /// <summary>Incarnations of one node whose updates of a sketch are kept apart. A further one continues those of the oldest.</summary>
    public const int SketchPartsPerNodeMax = 4;

    /// <summary>The k of a top-k sketch.</summary>
    public const int TopKItemsMax = 100_000;

    /// <summary>Bytes of one of its items.</summary>
    public const int TopKItemBytesMax = 64 * 1024;

    /// <summary>The compression of a t-digest.</summary>
    public const int DigestCompressionMax = 100_000;

    /// <summary>Keys without an RDB encoding that one export names; further ones are only counted.</summary>
    public const int NamedLeftOutKeysMax = 1000;

    /// <summary>Labels of one time series.</summary>
    public const int TimeSeriesLabelsMax = 1024;

    /// <summary>Their names and values together.</summary>
    public const int TimeSeriesLabelBytesMax = 256 * 1024;

    /// <summary>Compaction rules of one time series.</summary>
    public const int TimeSeriesRulesMax = 128;

    /// <summary>The rows up to which <c>EMPTY</c> may fill the result for one time series.</summary>
    public const int TimeSeriesFilledRowsMax = 1_000_000;

    /// <summary>Keys in one <c>TS.NRANGE</c>, timestamps in one <c>FILTER_BY_TS</c>, and names in one <c>SELECTED_LABELS</c>.</summary>
    public const int TimeSeriesListMax = 1024;

    /// <summary>Values in the reply of one <c>TS.NRANGE</c>: its rows times its columns.</summary>
    public const int TimeSeriesJoinedValuesMax = 2_000_000;

    /// <summary>Aggregators for one time series in one query, as in Redis.</summary>
    public const int TimeSeriesAggregatorsMax = 16;

    /// <summary>Dimensions of a vector in a vector set, as in Redis.</summary>
    public const int VectorDimensionsMax = 65_536;

    /// <summary>The product of the dimensions before and after REDUCE. RDB files hold a matrix of that size.</summary>
    public const int VectorProjectionWeightsMax = 16 * 1024 * 1024;

    /// <summary>The least M of a vector set, as in Redis.</summary>
    public const int VectorLinksMin = 4;

    /// <summary>The highest M of a vector set, as in Redis.</summary>
    public const int VectorLinksMax = 4096;

    /// <summary>The highest M that a graph uses. An insertion rewrites about M rows of 2 M links.</summary>
    public const int VectorGraphLinksMax = 128;

    /// <summary>The highest EF of VADD and VSIM, as in Redis.</summary>
    public const int VectorEfMax = 1_000_000;

    /// <summary>The highest EF that an insertion uses. Searches of the set wait for it.</summary>
    public const int VectorBuildEfMax = 4096;

    /// <summary>Elements up to which a vector set is scanned, and gets no graph.</summary>
    public const int VectorScanElementsMax = 500;

    /// <summary>Writes to large vector sets that are answered at once while the indexer is busy.</summary>
    public const int VectorWritesAhead = 256;

    /// <summary>Bytes of a FILTER expression.</summary>
    public const int VectorFilterBytesMax = 64 * 1024;

    /// <summary>Operands, operators and parentheses in a FILTER expression; a list counts once.</summary>
    public const int VectorFilterTermsMax = 1024;

    /// <summary>The time that one search of a vector set may take.</summary>
    public const int VectorSearchSecondsMax = 10;

    /// <summary>Levels of objects and arrays in a JSON document, as in Redis.</summary>
    public const int JsonDepthMax = 128;

    /// <summary>Bytes up to which a JSON object or array is written as one record.</summary>
    public const int JsonPackedBytesMax = 16 * 1024;

    /// <summary>Bytes of the position of a JSON array element. It grows with each insert between the last two inserts.</summary>
    public const int JsonPositionBytesMax = 4096;

    /// <summary>Search indexes of a cluster.</summary>
    public const int SearchIndexesMax = 2_000;

    /// <summary>Fields of one index, and the arguments of one list in a query, such as RETURN.</summary>
    public const int SearchFieldsMax = 1_024;

    /// <summary>Dimensions of an indexed vector.</summary>
    public const int SearchDimensionsMax = 32_768;

    /// <summary>Vectors in one field of one JSON document.</summary>
    public const int SearchVectorsMax = 1_024;

    /// <summary>Bytes of the indexed values of one document.</summary>
    public const int SearchDocumentBytesMax = 8 * 1024 * 1024;

    /// <summary>Distinct words, stems, tags and numbers of one document.</summary>
    public const int SearchDocumentTermsMax = 200_000;

    /// <summary>Terms and operators in a query.</summary>
    public const int SearchQueryTermsMax = 16_384;

    /// <summary>Operands in an expression.</summary>
    public const int SearchExpressionTermsMax = 1_024;

    /// <summary>Levels of parentheses and operators in a query, and in an expression. Also the steps of an aggregation.</summary>
    public const int SearchNestingMax = 128;

    /// <summary>Bytes of one value that an expression computes.</summary>
    public const int SearchValueBytesMax = 1024 * 1024;

    /// <summary>Memory for the matches, groups and sorted rows of one query on one node.</summary>
    public const int SearchWorkingBytesMax = 512 * 1024 * 1024;

    /// <summary>Open cursors of one node.</summary>
    public const int SearchCursorsMax = 1_024;

    /// <summary>Terms in one FT.DICTADD or FT.DICTDEL of a client.</summary>
    public const int SearchDictionaryTermsMax = 100_000;

    /// <summary>Seconds that a cursor may be idle.</summary>
    public const int SearchCursorIdleSeconds = 300;

    /// <summary>Seconds that a query waits for an index to reflect the writes before it.</summary>
    public const int SearchCatchUpSeconds = 30;

    /// <summary>Bytes of a JSON path.</summary>
    public const int JsonPathBytesMax = 64 * 1024;

    /// <summary>Selectors and operands in a JSON path.</summary>
    public const int JsonPathTermsMax = 512;

    /// <summary>Levels of filters and parentheses in a JSON path.</summary>
    public const int JsonPathNestingMax = 16;

    /// <summary>Values that one JSON path may visit, besides one pass over the records of its document. Slower steps count as several.</summary>
    public const int JsonPathVisitsMax = 10_000_000;

    /// <summary>Values that one JSON path may match.</summary>
    public const int JsonPathMatchesMax = 1_000_000;

    /// <summary>Bytes of a regular expression in a JSON path.</summary>
    public const int JsonPatternBytesMax = 1024;

    /// <summary>The longest key name that consecutive journal records share. Replicas hash the name for each record, so for longer ones
    /// the size of the entry has to bound that work.</summary>
    public const int RepeatedNameBytesMax = 64 * 1024;

    /// <summary>Bytes at which a command that brings in keys or elements of an RDB file is sent; a larger collection
    /// comes in several.</summary>
    public const int ImportedBytes = 64 * 1024;

    /// <summary>Arguments at which such a command is sent: others wait while it runs.</summary>
    public const int ImportedArguments = 256;

    /// <summary>The name and value of the largest string that <see cref="Services.IStringLoader"/> takes; it fits into a metadata row.</summary>
    public const int LoadedStringBytesMax = 8000;

    /// <summary>Strings at which an import sends such a load: others wait while it runs.</summary>
    public const int LoadedStrings = 64 * 1024;

    /// <summary>The same in bytes.</summary>
    public const int LoadedBytes = 4 * 1024 * 1024;

    /// <summary>Bytes of small keys of an RDB file that are sorted by partition in memory.</summary>
    public const int SortedImportBytes = 8_000_000;

    /// <summary>The same on disk. A resumed import repeats up to this much.</summary>
    public const long SortedImportDiskBytes = 1_000_000_000;

    /// <summary>Bytes of a value of an RDB file that has to come in one RESTORE, as a stream does.</summary>
    public const int RestoredBytesMax = 500 * 1024 * 1024;

    /// <summary>Bytes of memory that the templates of hashes in one RDB file may take.</summary>
    public const int HashTemplateBytesMax = 256 * 1024 * 1024;

    /// <summary>Bytes of what another server answers to a question of this one, such as CLUSTER NODES.</summary>
    public const int ForeignReplyBytesMax = 4 * 1024 * 1024;

    /// <summary>Masters of a Redis Cluster that are followed at one time; each takes a thread.</summary>
    public const int MastersMax = 1000;

    /// <summary>Keys that HOTKEYS follows at one time, for each metric; the lighter half makes room for others.</summary>
    public const int HotKeysFollowedMax = 4096;

    /// <summary>Bytes of a name that HOTKEYS looks at; keys that differ only behind them count as one.</summary>
    public const int HotKeyBytesMax = 1024;

    /// <summary>A call that has waited so long for keys of other nodes, and still lacks some, is refused.</summary>
    public const int FetchSecondsMax = 15;

    /// <summary>Commands of a pipeline whose keys are fetched from other nodes together with those of the first.
    /// </summary>
    public const int KeysFetchedAheadMax = 256;

    /// <summary>Commands of a pipeline that go to their owners together.</summary>
    public const int RoutedPipelineCommandsMax = 256;

    /// <summary>Their bytes. Once their replies have as many, the rest is sent again, one by one.</summary>
    public const int RoutedPipelineBytesMax = 256 * 1024;

    /// <summary>Seconds after which an owner begins no more of them: the sender waits for all no longer than for one.</summary>
    public const int RoutedPipelineSecondsMax = 1;

    /// <summary>Refusals, while placement stays the same, after which a call runs on its client's node.</summary>
    public const int ForwardAttemptsMax = 3;

    /// <summary>The largest reply that a replica buffers for a forwarded read. For a larger one the client's node fetches the key.</summary>
    public const int ForwardedReadBytesMax = 64 * 1024 * 1024;

    /// <summary>The pause before a refused handoff request is repeated.</summary>
    public const int HandoffRetryMilliseconds = 5;

    /// <summary>Nodes that disagree about a coordinator for this long assume a network partition.</summary>
    public const int CoordinatorDisagreementMillisecondsMax = 5000;

    /// <summary>How long a call waits for a handoff: less than its sender waits, so that it is not left in doubt.</summary>
    public const int HandoffMillisecondsMax = 8000;

    /// <summary>How long a coordinator lock may wait to be granted, and how long it then lasts at most.</summary>
    public const int CoordinatorLockMillisecondsMax = 5000;

    /// <summary>Bytes of a name, and of a value that is read, up to which another node's key is used without a copy.</summary>
    public const int GlancedBytesMax = 16 * 1024;

    /// <summary>Elements above which a remote collection is not cached: its commands run at an owner.</summary>
    public const int CachedElementsMax = 4096;

    /// <summary>The same limit for the memory that the collection takes, in bytes.</summary>
    public const int CachedCollectionBytesMax = 1024 * 1024;

    /// <summary>Keys that a distributed lock names. With more, it involves the users of all keys in their partitions.</summary>
    public const int LockedKeysMax = 4096;

    /// <summary>Bytes that a multi-key read may copy to complete a partly visible transaction.</summary>
    public const int SnapshotBytesMax = 8 * 1024 * 1024;

    /// <summary>Attempts at that, after which the read takes a shared lock.</summary>
    public const int SnapshotAttemptsMax = 8;

    /// <summary>Keys that KEYS or SCAN has listed for a script, and that are fetched together with one that it uses.
    /// </summary>
    public const int ListedKeysFetchedAheadMax = 8192;

    /// <summary>Connections that HTTP has at one time.</summary>
    public const int HttpConnectionsMax = 256;

    /// <summary>Bytes of one command that the console sends.</summary>
    public const int ConsoleMessageBytesMax = 64 * 1024;

    /// <summary>Seconds that a client has for its TLS handshake.</summary>
    public const int HandshakeSecondsMax = 30;

    /// <summary>Bytes of an argument on the port for Sentinel, whose clients mostly give no password.</summary>
    public const int SentinelArgumentBytesMax = 1024;

    /// <summary>Bytes of commands, and of replies, that may wait for one of its clients.</summary>
    public const int SentinelBufferBytesMax = 256 * 1024;

    /// <summary>Channels and patterns that one of its clients listens to.</summary>
    public const int SentinelSubscriptionsMax = 64;

    /// <summary>Bytes of a file of settings, users or certificates.</summary>
    public const int SavedTextBytesMax = 256 * 1024 * 1024;

    /// <summary>Bytes of keys and values in a map that all nodes share; a change that would make it larger is refused.
    /// </summary>
    public const int SharedMapBytesMax = 64 * 1024 * 1024;

    /// <summary>Keys removed from such a map that are remembered, so that nodes that were away do not bring them back;
    /// the oldest are forgotten first.</summary>
    public const int SharedMapRemovedMax = 10_000;

    /// <summary>Removed passwords that a cluster-wide user remembers, so that a concurrent edit does not bring them back.</summary>
    public const int RemovedPasswordsMax = 1000;

    /// <summary>Redis replicas of a node, with those who only fetch a snapshot.</summary>
    public const int ReplicasMax = 32;

    /// <summary>Snapshots and change streams that a node of a sharded cluster serves for the exports of all nodes.</summary>
    public const int ExportStreamsMax = 64;

    /// <summary>The bytes of such a stream in one message.</summary>
    public const int ExportPartBytes = 256 * 1024;

    /// <summary>Entries of a stream that replicas get again because one has to go before them; beyond, they copy all data
    /// anew.</summary>
    public const int RewoundEntriesMax = 1_000;

    /// <summary>The same for elements of a collection larger than memory that comes to light again.</summary>
    public const int ResentElementsMax = 100_000;

    /// <summary>The number of elements from which a trim is written as one range tombstone.</summary>
    public const int RangeTombstoneElementsMin = 2048;

    /// <summary>Expiry takes a quarter of one thread's time, and all of it while keys on disk are overdue by more than this.</summary>
    public const int ExpiryLagMilliseconds = 5000;

    /// <summary>Past totals of counters that a node keeps, so that a blind write can reset a counter which has grown since.</summary>
    public const int CounterHistoryMax = 131_072;

    /// <summary>Keys in one report of what clients have used, which peers need for LRU and LFU eviction.</summary>
    public const int UsageReportKeysMax = 8192;

    /// <summary>Bytes of the key names in one such report.</summary>
    public const int UsageReportBytesMax = 512 * 1024;

    /// <summary>Such reports that may wait for the evictor; more are dropped.</summary>
    public const int UsageReportsQueuedMax = 32;

    /// <summary>A peer gets no pub/sub message, key event or usage report while more bytes wait to be sent to it.</summary>
    public const int NotificationBacklogBytesMax = 8 * 1024 * 1024;

    /// <summary>A node drops those that arrive while so many bytes of them wait for delivery.</summary>
    public const int NotificationsReceivedBytesMax = 128 * 1024 * 1024;

    /// <summary>Queued notifications and the lease tables each get one in this many bytes of the heap.</summary>
    public const int PeerHeapShare = 8;

    /// <summary>A flow control window to one peer is at most one in this many bytes of the heap. The peer is assumed to have as much.</summary>
    public const int WindowHeapShare = 64;

    /// <summary>More peers divide the windows of this many among themselves.</summary>
    public const int FullWindowPeersMax = 3;

    /// <summary>The smallest flow control window.</summary>
    public const int WindowBytesMin = 128 * 1024;

    /// <summary>The largest window of a replication stream or of remote reads within a region.</summary>
    public const int WindowBytesMax = 4 * 1024 * 1024;

    /// <summary>Attempts to load a key for a peer's request, after which the request is refused.</summary>
    public const int BackgroundLoadsMax = 4;

    /// <summary>The share of the time in which one background job of a module may run.</summary>
    public const int BackgroundJobPercent = 25;

    /// <summary>The share of the memory for keys that modules may reserve.</summary>
    public const int ModuleMemoryPercent = 50;

    /// <summary>The capacity of a budget, and so any amount. Lua and JavaScript hold such numbers exactly.</summary>
    public const long BudgetCapacityMax = (1L << 53) - 1;

    /// <summary>The lifetime of a budget's token, and the length of its window: 366 days.</summary>
    public const long BudgetMillisecondsMax = 366L * 24 * 60 * 60 * 1000;

    /// <summary>The default lifetime of a token.</summary>
    public const long BudgetTokenMilliseconds = 30_000;

    /// <summary>Open tokens of one budget at one node. After a restart, one call rewrites them all.</summary>
    public const int BudgetTokensMax = 16_384;

    /// <summary>A request ID, and any other argument after a budget's key.</summary>
    public const int BudgetRequestIdBytesMax = 255;

    /// <summary>Node IDs that can ever have a share of one budget. Further nodes forward their commands.</summary>
    public const int BudgetAccountsMax = 256;

    /// <summary>Earlier starts with budgets in use that a node remembers. A share that none of them has used is in doubt.</summary>
    public const int BudgetRunsKept = 4096;

    /// <summary>Bytes of a losing value that the conflict log keeps. Values of up to this size are never paged.</summary>
    public const int ConflictValueBytesMax = 8192;

    /// <summary>The wait for one answer of another node about a budget.</summary>
    public const int BudgetPeerMillisecondsMax = 2000;

    /// <summary>The time after which a budget command makes no further attempt.</summary>
    public const int BudgetWaitMillisecondsMax = 6000;

    /// <summary>Budgets for which a node fetches shares in the background at a time.</summary>
    public const int BudgetBackgroundTransfersMax = 256;

    /// <summary>Keys in one batch of a change subscriber.</summary>
    public const int ChangeBatchKeys = 256;

    /// <summary>A change subscriber's pending keys, beyond which partitions are rescanned instead; and its unsaved rows, beyond which it
    /// waits for a checkpoint.</summary>
    public const int SubscriberBufferBytesMax = 32 * 1024 * 1024;

    /// <summary>Each of those two buffers also takes at most one in so many bytes of the memory for keys.</summary>
    public const int SubscriberBufferShare = 16;

    /// <summary>The request of a module's scatter-gather query.</summary>
    public const int QueryRequestBytesMax = 256 * 1024;

    /// <summary>One node's answer to it.</summary>
    public const int QueryAnswerBytesMax = 4 * 1024 * 1024;

    /// <summary>Connections that a module's listener serves at a time; further ones wait to be accepted.</summary>
    public const int ListenerConnectionsMax = 1024;

    /// <summary>Different node IDs that can be removed from one cluster. Their list has to fit into a gossip datagram.</summary>
    public const int RemovedNodesMax = 64;

    /// <summary>Shared maps that peers may make known to a node.</summary>
    public const int SharedMapsMax = 64;

    /// <summary>Swaps of databases that are remembered one by one at least. One that becomes known after more later
    /// ones may be without effect.</summary>
    public const int SwapsKept = 256;
}
