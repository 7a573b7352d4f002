using System.Diagnostics;
using System.Globalization;
using System.Text;
using Hive.TestKit;

namespace Hive.Benchmarks.Consensus;

/// <summary>One member as a process of its own. It takes orders from its standard input, one a line, and answers each with a line.</summary>
internal static class MemberProgram
{
    /// <summary>The first argument that starts it.</summary>
    public const string Name = "consensus-member";

    public const string Ready = "ready";

    private const int ValueBytes = 256;
    private static readonly TimeSpan PauseAfterError = TimeSpan.FromMilliseconds(1);

    /// <summary>KIND NUMBER PORT,PORT,PORT FOLDER</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        int number = int.Parse(args[1], CultureInfo.InvariantCulture);
        int[] ports = [.. args[2].Split(',').Select(port => int.Parse(port, CultureInfo.InvariantCulture))];
        Directory.CreateDirectory(args[3]);
        using var book = new AcknowledgementBook(args[3] + ".acknowledged");
        IConsensusMember member = args[0] == ConsensusComparison.Hive
            ? await HiveMember.StartAsync(number, ports, args[3])
            : await DotNextMember.StartAsync(number, ports, args[3], flushes: args[0] == ConsensusComparison.FlushingDotNext);
        new Thread(() => WatchLeadership(member, book)) { IsBackground = true }.Start();
        Console.WriteLine(Ready);
        while (await Console.In.ReadLineAsync() is { } order)
        {
            string[] words = order.Split(' ');
            Console.WriteLine(words[0] switch
            {
                "load" => await LoadAsync(member, int.Parse(words[1], CultureInfo.InvariantCulture),
                    double.Parse(words[2], CultureInfo.InvariantCulture)),
                "write" => Write(member, book),
                "read" => await ReadAsync(member),
                _ => $"unknown order {order}",
            });
        }
        return 0;
    }

    private static void WatchLeadership(IConsensusMember member, AcknowledgementBook book)
    {
        while (true)
        {
            book.IsLeader = member.IsLeader;
            Thread.Sleep(1);
        }
    }

    /// <summary>Clients in a closed loop. Answers with puts a second, p50 and p99 in microseconds, and errors.</summary>
    private static async Task<string> LoadAsync(IConsensusMember member, int clients, double seconds)
    {
        long begin = Stopwatch.GetTimestamp(), end = begin + (long)(seconds * Stopwatch.Frequency), errors = 0;
        Distribution[] each = await Task.WhenAll(Enumerable.Range(0, clients).Select(client => Task.Run(async () =>
        {
            var times = new Distribution();
            byte[] key = Encoding.ASCII.GetBytes($"load-{client}");
            for (long began = Stopwatch.GetTimestamp(); began < end; began = Stopwatch.GetTimestamp())
            {
                if (await member.PutAsync(key, new byte[ValueBytes]))
                {
                    times.Add(Stopwatch.GetTimestamp() - began);
                    continue;
                }
                Interlocked.Increment(ref errors);
                await Task.Delay(PauseAfterError);
            }
            return times;
        })));
        var all = new Distribution();
        foreach (Distribution times in each) all.Add(times);
        double rate = all.Count / Stopwatch.GetElapsedTime(begin).TotalSeconds;
        return string.Create(CultureInfo.InvariantCulture,
            $"{rate:F0} {all.Percentile(0.5).TotalMicroseconds:F0} {all.Percentile(0.99).TotalMicroseconds:F0} {errors}");
    }

    /// <summary>From now on each writer counts up in a key of its own, whenever this member leads.</summary>
    private static string Write(IConsensusMember member, AcknowledgementBook book)
    {
        for (int writer = 0; writer < AcknowledgementBook.Writers; writer++)
        {
            int mine = writer;
            _ = Task.Run(async () =>
            {
                for (long number = 1; ; number++)
                {
                    byte[] value = new byte[ValueBytes];
                    BitConverter.TryWriteBytes(value, number);
                    while (!member.IsLeader || !await member.PutAsync(KeyOf(mine), value)) await Task.Delay(PauseAfterError);
                    book.Acknowledge(mine, number, Stopwatch.GetTimestamp());
                }
            });
        }
        return "writing";
    }

    /// <summary>The numbers that the writers' keys hold.</summary>
    private static async Task<string> ReadAsync(IConsensusMember member)
    {
        var numbers = new List<long>();
        for (int writer = 0; writer < AcknowledgementBook.Writers; writer++)
            numbers.Add(await member.GetAsync(KeyOf(writer)) is { } value ? BitConverter.ToInt64(value) : 0);
        return string.Join(' ', numbers);
    }

    private static byte[] KeyOf(int writer) => Encoding.ASCII.GetBytes($"writer-{writer}");
}
