using Hive.Acme;
using Xunit;

namespace Hive.Api.Tests.Acme;

/// <summary>Counts the authority's orders while leaders die at each step.</summary>
public sealed class OrderModelTests
{
    private static readonly string[] Names = ["a/one", "a/two", "b/three", "c/four"];

    [Fact]
    public void Any_two_crashes_leave_one_order()
    {
        const int Points = 40;
        for (int pair = 0; pair < Points * Points; pair++)
        {
            (int first, int second) = Math.DivRem(pair, Points);
            int point = 0;
            var world = new OrderWorld { Crashes = () => ++point == first || point == second };
            world.Ask("a/web", "a.test");
            world.Run(14);
            Assert.True(world.Orders.Count == 1 && world.Serves("a/web", "a.test"), $"crashes at {first} and {second}");
            Assert.InRange(point, 10, Points - 1);
        }
    }

    [Fact]
    public void Restore_of_any_step_of_an_order_orders_nothing()
    {
        for (int rounds = 2; rounds < 9; rounds++)
        {
            var world = new OrderWorld();
            world.Ask("a/web", "a.test");
            world.Run(rounds);
            Action restore = world.Backup();
            world.Run();
            restore();
            world.Run();
            Assert.True(world.Orders.Count == 1 && world.Serves("a/web", "a.test"), $"backup after {rounds} rounds");
        }
    }

    [Fact]
    public void Seeded_faults_leave_one_order_for_each_renewal() => Assert.All(Enumerable.Range(1, 100), seed =>
    {
        var random = new Random(seed);
        var world = new OrderWorld();
        foreach (string name in Names) world.Ask(name, HostOf(name));
        world.Run(1);
        for (int life = 1; life <= 3; life++)
        {
            (world.Crashes, world.Fails) = (() => random.Next(12) == 0, () => random.Next(8) == 0);
            for (int round = 0; round < 60; round++)
            {
                Disturb(world, random);
                world.Run(1);
            }
            Heal(world);
            Assert.All(Names, name => Assert.True(world.Serves(name, HostOf(name))));
            Assert.All(Names, name => Assert.Equal(life, world.Orders.Count(order => order.Secret == name)));
            Assert.Equal(life * Names.Length, world.Orders.Count);
            int writes = world.Writes;
            world.Run(days: 30);
            Assert.Equal(writes, world.Writes);
            world.Now += TimeSpan.FromDays(31);
        }
    });

    private static string HostOf(string name) => $"{name[2..]}.example.test";

    private static void Disturb(OrderWorld world, Random random)
    {
        string name = Names[random.Next(Names.Length)];
        Action[] changes =
        [
            () => world.Secrets.Remove(name),
            () => world.Secrets[name] = new SecretContent(IsForeign: true),
            () => world.Ingresses.Remove(name),
            () => world.Ask("rival/web", HostOf(name)),
            () => world.Unreachable.Add(HostOf(name)),
            () => Mend(world, name),
        ];
        changes[Math.Min(random.Next(12), changes.Length - 1)]();
    }

    private static void Mend(OrderWorld world, string name)
    {
        world.Ask(name, HostOf(name));
        world.Unreachable.Remove(HostOf(name));
        if (world.Secrets.GetValueOrDefault(name).IsForeign) world.Secrets.Remove(name);
    }

    private static void Heal(OrderWorld world)
    {
        world.Crashes = world.Fails = () => false;
        foreach (string name in Names) Mend(world, name);
        for (int pause = 0; pause < 3; pause++) world.Run(days: 0.01);
    }
}
