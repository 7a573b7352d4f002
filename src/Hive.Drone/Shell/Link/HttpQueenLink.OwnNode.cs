using Hive.Client.Connections;
using Hive.Client.Kubernetes;
using Hive.Objects;

namespace Hive.Drone.Shell;

/// <summary>The first question of a drone. Its pods start after some seconds of silence, so one silent queen must not delay it.</summary>
public sealed partial class HttpQueenLink
{
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(750);

    public async Task<LinkAnswer<Node>> FindOwnNodeAsync(string name, CancellationToken cancellation)
    {
        string path = $"/api/v1/nodes/{Uri.EscapeDataString(name)}";
        long began = clock.GetTimestamp();
        while (true)
        {
            ApiAnswer answer = await client.GetFromAnyAsync(path, HeadStart, cancellation);
            if (answer.Ok) return Read<Node>(answer);
            bool isOver = answer.Fate == Fate.Answered || clock.GetElapsedTime(began) >= QueenPool.Timeout;
            if (isOver) return Fail<Node>(answer);
            await Task.Delay(HeadStart, clock, cancellation);
        }
    }
}
