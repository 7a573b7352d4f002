using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Suite;

public enum Role
{
    Leader,
    Follower,

    /// <summary>The drone that runs the database.</summary>
    Drone,
}

internal static class Roles
{
    public static string Name(Role role) => role.ToString().ToLowerInvariant();

    /// <summary>
    /// Chooses the machine for a role, and moves the leadership to fit. Of the two queens without the
    /// database, it takes the one with more clients.
    /// </summary>
    public static async Task<int> CastAsync(Rack rack, Role role, CancellationToken cancellation)
    {
        async Task<int> ClientsOfAsync(int machine) => (await rack.Site.RunAsync(machine,
            $"ss -Htn state established sport = :{Rack.ApiPort} and not dst {Site.Address(Site.Client)}")).Count(letter => letter == '\n');
        (int busy, int other) = await ClientsOfAsync(1) >= await ClientsOfAsync(Rack.Size) ? (1, Rack.Size) : (Rack.Size, 1);
        await Wait.UntilAsync(() => rack.View.MoveLeaderAsync(role == Role.Follower ? other : busy), cancellation);
        return role == Role.Drone ? Application.DatabaseMachine : busy;
    }
}
