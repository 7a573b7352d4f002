namespace Hive;

/// <summary>
/// A generation of Hive's stored and transmitted formats. A program reads its own level and all
/// lower ones. The numbers are stored, so never reuse one.
/// </summary>
public enum FormatLevel : byte
{
    /// <summary>Release e9952d6.</summary>
    First = 1,

    /// <summary>Release 3b485d8f: batches of commands, guards that compare, encrypted Secrets.</summary>
    Batches = 2,

    /// <summary>Version 0.2.0: files state their level, and a member that lost data rebuilds itself.</summary>
    Rebuild = 3,

    /// <summary>Version 0.2.0: writes name their authors.</summary>
    Authors = 4,

    /// <summary>Objects may have the kinds and fields of Kubernetes 1.34.</summary>
    Kubernetes34 = 5,

    /// <summary>Version 0.3.0: the leader keeps the renewals of sessions in memory, and votes have a return address.</summary>
    Sessions = 6,

    /// <summary>Version 0.4.0: memberships have an epoch, and queens, drones and volumes compare their histories.</summary>
    Histories = 7,
}
