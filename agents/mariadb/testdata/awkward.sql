-- Data that a dump does not reproduce, and one column of each other type. One statement a line.
SET sql_mode='ALLOW_INVALID_DATES,NO_AUTO_VALUE_ON_ZERO', check_constraint_checks=0
CREATE DATABASE app CHARACTER SET latin1
CREATE DATABASE `Bücher 'x'`
CREATE TABLE `Bücher 'x'`.`a``b` (`größe` int)
INSERT INTO `Bücher 'x'`.`a``b` VALUES (1), (1), (NULL)
USE app
CREATE TABLE price (id int PRIMARY KEY, p int) WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME
INSERT INTO price VALUES (1, 10), (2, 5)
UPDATE price SET p = 20 WHERE id = 1
DELETE FROM price WHERE id = 2
CREATE TABLE period (p int, s timestamp(6) AS ROW START, e timestamp(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING ENGINE=Aria
INSERT INTO period (p) VALUES (1)
UPDATE period SET p = 2
CREATE TABLE numbers (id int AUTO_INCREMENT PRIMARY KEY, f float, g float(9,4), d double, m decimal(65,30), u bigint unsigned, z int(5) zerofill, b bit(64), c bit(1), CHECK (f < 1e30))
INSERT INTO numbers VALUES (0, 16777215, 52.52001, 0.1e0 + 0.2e0, 1 / 3, 18446744073709551615, 7, 18446744073709551615, 0), (1, 52.5200066, 0, 5e-324, 0, 0, 0, 39, 1), (9, 3.402823466e38, NULL, -1.7976931348623157e308, NULL, NULL, NULL, NULL, NULL)
CREATE TABLE texts (a text CHARACTER SET ascii, j varchar(9) CHARACTER SET cp932, w char(9) CHARACTER SET utf16, l varchar(9), n binary(3), e enum('', '2', '1'), s set('2', '1'), o json, h int INVISIBLE)
INSERT INTO texts (a, j, w, l, n, e, s, o, h) VALUES (_binary x'e4', _cp932 x'ed40955c', 'ä''\\', 'ä\0\r\n', x'5c', 0, 1, '{"a": 1}', 5), ('', '', '', '', '', 1, 0, NULL, NULL), (NULL, NULL, NULL, 'NULL', NULL, 2, 3, NULL, NULL)
CREATE TABLE times (d date, t time(6), a datetime(6), s timestamp(6) NULL, y year, day date AS (DATE(s)) STORED, v int AS (y + 1) VIRTUAL)
INSERT INTO times (d, t, a, s, y) VALUES ('2020-02-31', '-838:59:59.5', '0000-00-00', '2020-01-01 00:30:00.25', 0), ('2020-00-00', 0, '9999-12-31', 0, 2000)
CREATE TABLE others (g geometry, i inet6, big longblob) ENGINE=MyISAM
INSERT INTO others VALUES (ST_GeomFromText('POINT(1.5 2)', 4326), '2001:db8::1234:1', REPEAT('\\', 9000000))
CREATE TABLE parent (id int PRIMARY KEY)
CREATE TABLE child (id int, FOREIGN KEY (id) REFERENCES parent (id))
INSERT INTO parent VALUES (1)
INSERT INTO child VALUES (1)
CREATE TRIGGER doubles BEFORE INSERT ON parent FOR EACH ROW SET /* a comment */ NEW.id = NEW.id * 2
CREATE SEQUENCE serial NOCACHE
DO NEXTVAL(serial), NEXTVAL(serial)
CREATE FUNCTION one() RETURNS int DETERMINISTIC RETURN /* a comment */ 1
CREATE VIEW ones AS SELECT one() AS one FROM parent
CREATE EVENT yearly ON SCHEDULE EVERY 1 YEAR STARTS '2037-01-01' DO DO 1
CREATE TABLE busy (id int) ENGINE=MyISAM
CREATE TABLE merged (id int) ENGINE=MERGE UNION=(busy)
CREATE TABLE steady (id int)
CREATE DATABASE zähler CHARACTER SET latin2
CREATE SEQUENCE zähler.ticket START WITH 7 INCREMENT BY 3 NOCACHE
CREATE TABLE tickets (id int DEFAULT NEXTVAL(zähler.ticket))
INSERT INTO tickets VALUES (), ()
INSTALL SONAME 'ha_archive'
CREATE TABLE archived (id int AUTO_INCREMENT PRIMARY KEY, a int) ENGINE=ARCHIVE
INSERT INTO archived VALUES (1, 1), (2, 2), (9, 3)
