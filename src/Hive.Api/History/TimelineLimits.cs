namespace Hive.Api.History;

/// <summary>The limits of a queen's timeline, besides the settings <c>keepTimeline</c> and <c>timelineSize</c>.</summary>
public sealed record TimelineLimits
{
    /// <summary>Applied changes that may wait for the disk. Further ones become a gap.</summary>
    public long WaitingBytes { get; init; } = 64 << 20;

    /// <summary>Changes are collected for this long, and then written together.</summary>
    public TimeSpan WriteEvery { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>The pause while nothing changes. A change ends it.</summary>
    public TimeSpan IdlePause { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Written records are durable after this time. After a crash, the log yields the others again.</summary>
    public TimeSpan SyncEvery { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>How often old records are dropped, and the coverage is saved without new records.</summary>
    public TimeSpan UpkeepEvery { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>A file gets no more records after this time, so that expired ones leave the disk.</summary>
    public TimeSpan SegmentAge { get; init; } = TimeSpan.FromDays(1);

    /// <summary>With more files, the smallest are merged. Each start of a queen begins a file.</summary>
    public int Segments { get; init; } = 100;

    /// <summary>The timeline takes at most this part of its disk.</summary>
    public double DiskShare { get; init; } = 0.1;

    /// <summary>Nothing is written while less than this, or than <see cref="DiskShare"/>, is free. The journal needs the rest.</summary>
    public long DiskReserve { get; init; } = 256 << 20;

    /// <summary>How long a request waits until the applied changes are written.</summary>
    public TimeSpan SettleTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Requests that may wait for the disk. Further ones are answered with what is written.</summary>
    public int WaitingJobs { get; init; } = 1000;

    /// <summary>How long a stopping queen, or the removal of an encryption key, waits for the disk.</summary>
    public TimeSpan DiskTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>The default and the maximum number of entries in an answer.</summary>
    public (int Usual, int Most) Entries { get; init; } = (100, 1000);

    /// <summary>An answer ends after the records that it was made from have this size.</summary>
    public int AnswerBytes { get; init; } = 4 << 20;

    /// <summary>Crashes whose lines are yet to be fetched. Further ones keep only their termination message.</summary>
    public int WaitingCrashes { get; init; } = 64;

    /// <summary>The first and the longest pause between two attempts to fill the gaps from other queens.</summary>
    public (TimeSpan First, TimeSpan Longest) FillPause { get; init; } = (TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(5));

    /// <summary>How long another queen or a drone may take to answer.</summary>
    public TimeSpan CallTimeout { get; init; } = TimeSpan.FromSeconds(10);
}
